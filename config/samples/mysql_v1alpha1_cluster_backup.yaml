# A Cluster with backups and point-in-time recovery in an S3 bucket. See docs/topics/backup.md. It needs:
#   kubectl create secret generic s3 --from-literal=id=... --from-literal=secret=...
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
      endpoint: https://s3.example.com
      bucket: backups
      credentials:
        accessKeyId: {name: s3, key: id}
        secretAccessKey: {name: s3, key: secret}
    retentionPolicy: 30d
    continuousArchiving:
      enabled: true
    verification:
      schedule: "0 0 5 * * SUN"
