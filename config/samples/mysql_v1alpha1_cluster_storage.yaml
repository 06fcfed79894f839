# Volumes that grow automatically and outlive the Cluster. Applying this manifest again after a deletion adopts them.
# The default StorageClass must allow expansion.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata:
  name: retained
spec:
  instances: 3
  imageName: docker.io/library/mysql:9.7
  minSyncReplicas: 1
  mysql:
    semiSync:
      enabled: true
  volumeRetention: retain
  resources:
    limits:
      memory: 2Gi
  storage:
    size: 10Gi
    maxSize: 100Gi
  binlogStorage:
    size: 5Gi
    maxSize: 20Gi
