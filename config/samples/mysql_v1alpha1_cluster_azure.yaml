# A Cluster with backups in Azure Blob Storage. See docs/topics/cloud-stores.md. It needs Azure's workload identity webhook, and
# an identity with federated credentials for the ServiceAccounts shop-1-instance to shop-3-instance and shop-backup.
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
      provider: azure
      storageAccount: shopbackups
      bucket: backups
      credentials:            # or storageKey or sasToken, from a Secret
        workloadIdentity: true
    retentionPolicy: 30d
    continuousArchiving:
      enabled: true
  serviceAccountTemplate:
    metadata:
      annotations:
        azure.workload.identity/client-id: 00000000-0000-0000-0000-000000000000
