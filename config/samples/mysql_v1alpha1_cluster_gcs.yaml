# A Cluster with backups in Google Cloud Storage. See docs/topics/cloud-stores.md. It needs:
#   kubectl create secret generic gcs --from-file=key.json
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata:
  name: shop
spec:
  instances: 3
  imageName: docker.io/library/mysql:9.7
  minSyncReplicas: 1
  mysql:
    semiSync:
      enabled: true
  resources:
    limits:
      memory: 2Gi
  storage:
    size: 10Gi
  backup:
    objectStore:
      provider: gcs
      bucket: backups
      credentials:            # on GKE: {workloadIdentity: true}
        serviceAccountKey: {name: gcs, key: key.json}
    retentionPolicy: 30d
    continuousArchiving:
      enabled: true
