# A pod in the folder of the backups, with the operator's rights. It runs only while it is needed,
# because the volume can be on one node at a time.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: rkv-restore
spec:
  replicas: 0
  strategy: {type: Recreate}
  # The replicas trust this pod by its name, and caches of names take up to 30 s to learn of it.
  minReadySeconds: 35
  selector:
    matchLabels: {app.kubernetes.io/name: rkv-restore}
  template:
    metadata:
      labels: {app.kubernetes.io/name: rkv-restore}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # As process 1, sleep ignores SIGTERM.
      terminationGracePeriodSeconds: 1
      securityContext:
        runAsNonRoot: true
        runAsUser: 100
        runAsGroup: 101
        fsGroup: 101
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      volumes:
        - {name: backups, persistentVolumeClaim: {claimName: rkv-backups}}
        - {name: scratch, emptyDir: {}}
        - name: tls
          secret:
            secretName: rkv-tls
            optional: true
            defaultMode: 0440
            items:
              - {key: ca.pem, path: ca.pem}
              - {key: operator.pem, path: client.pem}
              - {key: operator.key, path: client.key}
      containers:
        - name: rkv
          image: rkv
          imagePullPolicy: IfNotPresent
          command: [sleep, infinity]
          workingDir: /var/lib/rkvd
          envFrom:
            - configMapRef: {name: rkv-tls, optional: true}
          env:
            - {name: RKV_SERVERS, value: rkv-client}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: backups, mountPath: /var/lib/rkvd}
            - {name: scratch, mountPath: /var/tmp}
            - {name: tls, mountPath: /tls, readOnly: true}
---
# The name by which the replicas trust that pod (RKVD_TRUST).
apiVersion: v1
kind: Service
metadata:
  name: rkv-restore
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: rkv-restore}
