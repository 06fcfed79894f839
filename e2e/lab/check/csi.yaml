# A Pod with one volume of each class of the CSI driver.
apiVersion: v1
kind: Namespace
metadata: {name: csi-check}
---
apiVersion: v1
kind: Pod
metadata: {name: source, namespace: csi-check}
spec:
  nodeSelector: {kubernetes.io/hostname: n1}
  terminationGracePeriodSeconds: 0
  securityContext: {runAsUser: 999, fsGroup: 999}
  containers:
    - name: main
      image: lab.local/busybox:1
      command: [sleep, "3600"]
      volumeMounts: [{name: xfs, mountPath: /xfs}, {name: ext4, mountPath: /ext4}]
  volumes:
    - name: xfs
      ephemeral: {volumeClaimTemplate: {spec: {storageClassName: lab-csi, accessModes: [ReadWriteOnce], resources: {requests: {storage: 300Mi}}}}}
    - name: ext4
      ephemeral: {volumeClaimTemplate: {spec: {storageClassName: lab-csi-ext4, accessModes: [ReadWriteOnce], resources: {requests: {storage: 300Mi}}}}}
