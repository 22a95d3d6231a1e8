# The pods of the component backup take these variables if they are there.
apiVersion: v1
kind: ConfigMap
metadata:
  name: rkv-tls
data:
  RKV_TLS_CA: /tls/ca.pem
  RKV_TLS_CERT: /tls/client.pem
  RKV_TLS_KEY: /tls/client.key
