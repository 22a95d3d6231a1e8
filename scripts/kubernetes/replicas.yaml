apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rkv
spec:
  replicas: 3
  serviceName: rkv
  # No pod is ready without a majority, so none may wait for another.
  podManagementPolicy: Parallel
  # A restarted pod has a new address. A rollout waits until caches of names have dropped the old.
  minReadySeconds: 45
  # A count that is too low, by a mistake or an old file, must not delete data.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Retain, whenDeleted: Retain}
  selector:
    matchLabels: {app.kubernetes.io/name: rkv}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
  template:
    metadata:
      labels: {app.kubernetes.io/name: rkv}
      annotations: {kubectl.kubernetes.io/default-container: rkvd}
    spec:
      automountServiceAccountToken: false
      # The variables that Kubernetes makes for a Service could be taken for options.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 100
        runAsGroup: 101
        fsGroup: 101
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: rkv}
      volumes:
        - {name: scratch, emptyDir: {}}
        - {name: spool, emptyDir: {}}
      containers:
        - name: rkvd
          image: rkv
          imagePullPolicy: IfNotPresent
          command: [rkvd]
          # rkv restore saves the old data in the current folder.
          workingDir: /var/lib/rkvd
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            # These names hold in every namespace, whatever the domain of the cluster is.
            - {name: RKVD_NAME, value: $(POD).rkv.$(NAMESPACE).svc}
            - {name: RKVD_JOIN, value: rkv.$(NAMESPACE).svc}
            - {name: RKVD_DATA_DIR, value: /var/lib/rkvd/data}
            - {name: RKVD_HTTP, value: "8411"}
            # The pod of the component backup may restore. Other pods may only read and write.
            - {name: RKVD_TRUST, value: rkv-restore.$(NAMESPACE).svc}
            # For the log of a pod whose volume is that of a removed member.
            - name: RKVD_RESET_COMMAND
              value: kubectl delete --wait=false pvc/data-$(POD) pod/$(POD)
            # For rkv under kubectl exec.
            - {name: RKV_SERVERS, value: "$(RKVD_NAME),$(RKVD_JOIN)"}
          ports:
            - {name: client, containerPort: 7411}
            - {name: peer, containerPort: 7412}
            - {name: http, containerPort: 8411}
          # A start may take ten minutes.
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          # The Service still sends new clients to a deleted pod for a moment.
          lifecycle: {preStop: {sleep: {seconds: 3}}}
          # Both programs size their caches and buffers by the limit.
          resources:
            requests: {cpu: 100m, memory: 512Mi}
            limits: {memory: 512Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/rkvd}
            - {name: scratch, mountPath: /var/tmp}
        # The gateway shares the pod, because its member list names the hosts of the replicas.
        - name: rkv-etcd
          image: rkv
          imagePullPolicy: IfNotPresent
          command: [rkv-etcd]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: RKV_ETCD_SERVERS, value: "$(POD).rkv.$(NAMESPACE).svc,rkv.$(NAMESPACE).svc"}
            - {name: RKV_ETCD_LISTEN, value: "*:2379"}
            - {name: RKV_ETCD_HTTP, value: "8379"}
          ports:
            - {name: etcd, containerPort: 2379}
            - {name: etcd-http, containerPort: 8379}
          livenessProbe:
            httpGet: {path: /livez, port: etcd-http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: etcd-http}
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle: {preStop: {sleep: {seconds: 3}}}
          resources:
            requests: {cpu: 50m, memory: 256Mi}
            limits: {memory: 256Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: spool, mountPath: /var/tmp}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: rkv
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: rkv}
