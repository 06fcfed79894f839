# Loads the table shop.orders, as it was just before a transaction, into the database shop_restored of the Cluster shop.
# kubectl cnmsql backup find prints the GTID. Without into, the table returns to its own database.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Restore
metadata:
  name: shop-orders
spec:
  cluster:
    name: shop
  tables:
  - {database: shop, name: orders}
  recoveryTarget:
    targetBeforeGTID: 296d3562-ecd8-11f1-8d66-3ab3b363f476:1042
  into: shop_restored
