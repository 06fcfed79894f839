# A snapshot of a volume of csi.yaml, and a larger ephemeral volume from it on another node.
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata: {name: snapshot, namespace: csi-check}
spec: {source: {persistentVolumeClaimName: source-xfs}}
---
apiVersion: v1
kind: Pod
metadata: {name: copy, namespace: csi-check}
spec:
  nodeSelector: {kubernetes.io/hostname: n2}
  terminationGracePeriodSeconds: 0
  securityContext: {runAsUser: 999, fsGroup: 999}
  containers:
    - {name: main, image: "lab.local/busybox:1", command: [sleep, "3600"], volumeMounts: [{name: xfs, mountPath: /xfs}]}
  volumes:
    - name: xfs
      ephemeral:
        volumeClaimTemplate:
          spec:
            storageClassName: lab-csi
            accessModes: [ReadWriteOnce]
            resources: {requests: {storage: 600Mi}}
            dataSource: {apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: snapshot}
