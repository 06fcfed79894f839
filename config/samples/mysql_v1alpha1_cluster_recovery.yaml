# A new Cluster with the data that the Cluster shop had at one moment. It needs only the bucket and its Secret.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata:
  name: shop-recovered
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
  bootstrap:
    recovery:
      source: shop
      recoveryTarget:
        targetTime: "2026-03-01T14:30:00Z"
  externalClusters:
  - name: shop
    objectStore:
      endpoint: https://s3.example.com
      bucket: backups
      credentials:
        accessKeyId: {name: s3, key: id}
        secretAccessKey: {name: s3, key: secret}
