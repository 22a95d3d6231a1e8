# The names of the replicas. A pod must have its name before it is ready, or it could never join.
apiVersion: v1
kind: Service
metadata:
  name: rkv
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: rkv}
  ports:
    - {name: client, port: 7411}
    - {name: peer, port: 7412}
---
# The ready pods, for clients.
apiVersion: v1
kind: Service
metadata:
  name: rkv-client
spec:
  selector: {app.kubernetes.io/name: rkv}
  ports:
    - {name: client, port: 7411}
    - {name: etcd, port: 2379}
