# A label on a pod counts within this namespace. A label on a namespace admits all its pods.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: rkv-clients
spec:
  ingress:
    - ports: [{port: 7411}, {port: 7411, protocol: UDP}, {port: 2379}]
      from:
        - podSelector:
            matchExpressions:
              - {key: app.kubernetes.io/name, operator: In, values: [rkv-backup, rkv-restore]}
        - podSelector:
            matchLabels: {rkv-client: "true"}
        - namespaceSelector:
            matchLabels: {rkv-client: "true"}
    - ports: [{port: 8411}, {port: 8379}]
      from:
        - podSelector:
            matchLabels: {rkv-monitor: "true"}
        - namespaceSelector:
            matchLabels: {rkv-monitor: "true"}
