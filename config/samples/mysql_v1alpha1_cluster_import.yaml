# A new Cluster with the data of the logical Backup shop-dump, which may be of another series or flavor.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata:
  name: shop-imported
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
    initdb:
      database: app
      import:
        backup:
          name: shop-dump
