# Requires TLS at all ports, and turns the access rules on. The files come from the Secret rkv-tls,
# which secret.sh prints. See docs/kubernetes.txt.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [clients.yaml]
patches:
  - path: replicas.yaml
