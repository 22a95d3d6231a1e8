# The volume of the backups. It is no resource of the component, so that kubectl delete -k leaves
# it.
#
#   kubectl apply -f scripts/kubernetes/backup/volume.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: rkv-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
