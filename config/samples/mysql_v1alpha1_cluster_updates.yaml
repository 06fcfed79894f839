# A changed spec rolls out to the replicas at the weekend, and the primary waits for kubectl cnmsql promote. See
# docs/topics/updates.md.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata:
  name: supervised
spec:
  instances: 3
  imageName: docker.io/library/mysql:9.7
  primaryUpdateStrategy: supervised
  primaryUpdateMethod: switchover
  minReadySeconds: 60
  maintenanceWindows:
    - days: [Saturday, Sunday]
      start: "23:00"
      duration: 4h
      timeZone: Europe/Berlin
  minSyncReplicas: 1
  mysql:
    semiSync:
      enabled: true
  resources:
    limits:
      memory: 2Gi
  storage:
    size: 1Gi
