# One base backup of the Cluster shop, into the store of its spec.backup.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Backup
metadata:
  name: shop-before-migration
spec:
  cluster:
    name: shop
