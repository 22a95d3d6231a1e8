# Closes the ports of the replicas to all pods but those with a label. See docs/kubernetes.txt.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: network_policy.yaml
