apiVersion: batch/v1
kind: CronJob
metadata:
  name: rkv-backup
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A backup that hangs must not keep the next one from starting.
      activeDeadlineSeconds: 43200
      template:
        metadata:
          labels: {app.kubernetes.io/name: rkv-backup}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 100
            runAsGroup: 101
            fsGroup: 101
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          volumes:
            - {name: backups, persistentVolumeClaim: {claimName: rkv-backups}}
            - name: tls
              secret:
                secretName: rkv-tls
                optional: true
                defaultMode: 0440
                items:
                  - {key: ca.pem, path: ca.pem}
                  - {key: backup.pem, path: client.pem}
                  - {key: backup.key, path: client.key}
          containers:
            - name: rkv
              image: rkv
              imagePullPolicy: IfNotPresent
              command: [rkv, backup, --keep, $(BACKUP_KEEP), /var/lib/rkvd]
              envFrom:
                - configMapRef: {name: rkv-tls, optional: true}
              env:
                - {name: BACKUP_KEEP, value: "14"}
                - {name: RKV_SERVERS, value: rkv-client}
              resources:
                requests: {cpu: 100m, memory: 128Mi}
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
              volumeMounts:
                # At the image's volume. Else the runtime would make one for each pod.
                - {name: backups, mountPath: /var/lib/rkvd}
                - {name: tls, mountPath: /tls, readOnly: true}
