# An SQL dump of one database of the Cluster shop, which a Cluster of another series or flavor can import.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Backup
metadata:
  name: shop-dump
spec:
  cluster:
    name: shop
  method: logical
  logical:
    databases: [app]
