# A base backup of the Cluster shop as a VolumeSnapshot. Only its manifest goes into the store of spec.backup.
# The Cluster's spec.backup.volumeSnapshot.className selects the VolumeSnapshotClass.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Backup
metadata:
  name: shop-snapshot
spec:
  cluster:
    name: shop
  method: volumeSnapshot
