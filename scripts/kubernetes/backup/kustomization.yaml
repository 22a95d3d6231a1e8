# A daily backup into the volume of volume.yaml, and a pod for a restore from there. See
# docs/kubernetes.txt. Both use TLS if the component tls is there.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [backup.yaml, restore.yaml]
