# A base backup of the Cluster shop at 03:00 every day. The schedule has six fields, seconds first.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: ScheduledBackup
metadata:
  name: shop-nightly
spec:
  cluster:
    name: shop
  schedule: "0 0 3 * * *"
  timeZone: Europe/Berlin
