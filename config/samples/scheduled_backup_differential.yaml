# A full backup of the Cluster shop on Sundays at 03:00, and a differential one on the other days.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: ScheduledBackup
metadata:
  name: shop-differential
spec:
  cluster:
    name: shop
  type: differential
  schedule: "0 0 3 * * *"
  fullSchedule: "0 0 3 * * SUN"
