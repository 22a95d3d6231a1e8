# Three replicas of rkv, each with a gateway for the clients of etcd. See docs/kubernetes.txt.
#
#   kubectl apply -k scripts/kubernetes
#   kubectl exec rkv-0 -- rkvd --init           once, when the three pods run
#
# The directories tls, backup and closed are components. A kustomization of your own adds them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [replicas.yaml, services.yaml, network_policy.yaml]
