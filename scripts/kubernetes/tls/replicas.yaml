# A changed Secret reaches running pods only if its volume is mounted whole, without a subPath.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rkv
spec:
  template:
    spec:
      volumes:
        - name: tls
          secret: {secretName: rkv-tls, defaultMode: 0440}
        # The gateway gets neither the peer key nor the operator's.
        - name: gateway-tls
          secret:
            secretName: rkv-tls
            defaultMode: 0440
            items:
              - {key: ca.pem, path: ca.pem}
              - {key: etcd-ca.pem, path: etcd-ca.pem}
              - {key: server.pem, path: server.pem}
              - {key: server.key, path: server.key}
              - {key: gateway.pem, path: gateway.pem}
              - {key: gateway.key, path: gateway.key}
      containers:
        - name: rkvd
          env:
            - {name: RKVD_TLS, value: require}
            - {name: RKVD_CERT, value: /tls/server.pem}
            - {name: RKVD_KEY, value: /tls/server.key}
            - {name: RKVD_CA, value: /tls/ca.pem}
            - {name: RKVD_PEER_TLS, value: require}
            - {name: RKVD_PEER_CERT, value: /tls/peer.pem}
            - {name: RKVD_PEER_KEY, value: /tls/peer.key}
            - {name: RKVD_PEER_CA, value: /tls/peer-ca.pem}
            - {name: RKVD_ACCESS, value: /tls/access}
            # For rkv under kubectl exec. Whoever may run that has the data and the peer key anyway.
            - {name: RKV_TLS_CA, value: /tls/ca.pem}
            - {name: RKV_TLS_CERT, value: /tls/operator.pem}
            - {name: RKV_TLS_KEY, value: /tls/operator.key}
          startupProbe: {httpGet: {scheme: HTTPS}}
          livenessProbe: {httpGet: {scheme: HTTPS}}
          readinessProbe: {httpGet: {scheme: HTTPS}}
          volumeMounts:
            - {name: tls, mountPath: /tls, readOnly: true}
        - name: rkv-etcd
          env:
            - {name: RKV_ETCD_TLS_CERT, value: /tls/server.pem}
            - {name: RKV_ETCD_TLS_KEY, value: /tls/server.key}
            - {name: RKV_ETCD_TLS_CA, value: /tls/etcd-ca.pem}
            - {name: RKV_ETCD_CA, value: /tls/ca.pem}
            - {name: RKV_ETCD_CERT, value: /tls/gateway.pem}
            - {name: RKV_ETCD_KEY, value: /tls/gateway.key}
          livenessProbe: {httpGet: {scheme: HTTPS}}
          readinessProbe: {httpGet: {scheme: HTTPS}}
          volumeMounts:
            - {name: gateway-tls, mountPath: /tls, readOnly: true}
