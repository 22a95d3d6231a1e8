# Only the replicas reach the peer port. The component closed also limits the other ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: rkv
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: rkv}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: rkv}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: rkv-clients
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: rkv}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 7411}, {port: 7411, protocol: UDP}, {port: 2379}]
    - ports: [{port: 8411}, {port: 8379}]
