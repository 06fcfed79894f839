# The lab's CSI driver, its sidecars and the snapshot controller; lab csi applies this.
# The programs come from the lab's cache and the file system tools from the machine, so no node needs another image.
apiVersion: v1
kind: Namespace
metadata: {name: lab-csi}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: controller, namespace: lab-csi}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: lab-csi}
rules:
  - {apiGroups: [""], resources: [pods, nodes], verbs: [get, list, watch]}
  - apiGroups: ["", events.k8s.io]
    resources: [persistentvolumes, persistentvolumeclaims, persistentvolumeclaims/status, events]
    verbs: ["*"]
  - {apiGroups: [storage.k8s.io], resources: ["*"], verbs: [get, list, watch]}
  - {apiGroups: [snapshot.storage.k8s.io, groupsnapshot.storage.k8s.io], resources: ["*"], verbs: ["*"]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: lab-csi}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: lab-csi}
subjects: [{kind: ServiceAccount, name: controller, namespace: lab-csi}]
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: csi.lab.local}
spec: {attachRequired: false, fsGroupPolicy: File}
---
# Expands while it is in use.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: lab-csi}
provisioner: csi.lab.local
parameters: {csi.storage.k8s.io/fstype: xfs}
allowVolumeExpansion: true
volumeBindingMode: WaitForFirstConsumer
---
# Expands only while it is unused. 5% of its blocks are reserved for root.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: lab-csi-ext4}
provisioner: csi.lab.local
parameters: {csi.storage.k8s.io/fstype: ext4}
allowVolumeExpansion: true
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: lab-csi
  annotations: {snapshot.storage.kubernetes.io/is-default-class: "true"}
driver: csi.lab.local
deletionPolicy: Delete
parameters: {readyAfter: 3s}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: controller, namespace: lab-csi}
spec:
  selector: {matchLabels: {app: controller}}
  strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
  template:
    metadata: {labels: {app: controller}}
    spec:
      serviceAccountName: controller
      containers:
        - name: driver
          image: lab.local/pause:1
          command: [/driver/driver, controller, /store, /socket/csi.sock]
          securityContext: {privileged: true}
          volumeMounts:
            - {name: driver, mountPath: /driver, readOnly: true}
            - {name: store, mountPath: /store}
            - {name: socket, mountPath: /socket}
            - {name: dev, mountPath: /dev}
            - {name: usr, mountPath: /usr, readOnly: true}
            - {name: usr, mountPath: /lib, subPath: lib, readOnly: true}
            - {name: usr, mountPath: /lib64, subPath: lib64, readOnly: true}
        - name: provisioner
          image: lab.local/pause:1
          command: [/sidecars/csi-provisioner, --csi-address=/socket/csi.sock, --timeout=1m, --retry-interval-max=5s, --v=2]
          volumeMounts: &sidecar [{name: sidecars, mountPath: /sidecars, readOnly: true}, {name: socket, mountPath: /socket}]
        - name: resizer
          image: lab.local/pause:1
          command: [/sidecars/csi-resizer, --csi-address=/socket/csi.sock, --timeout=1m, --retry-interval-max=5s, --v=2]
          volumeMounts: *sidecar
        - name: snapshotter
          image: lab.local/pause:1
          command: [/sidecars/csi-snapshotter, --csi-address=/socket/csi.sock, --timeout=1m, --retry-interval-max=2s, --v=2]
          volumeMounts: *sidecar
        - name: snapshot-controller
          image: lab.local/pause:1
          command: [/sidecars/snapshot-controller, --retry-interval-max=5s, --kube-api-qps=50, --kube-api-burst=100, --v=2]
          volumeMounts: *sidecar
      volumes:
        - {name: socket, emptyDir: {}}
        - {name: driver, hostPath: {path: "@DRIVER@", type: Directory}}
        - {name: sidecars, hostPath: {path: "@SIDECARS@", type: Directory}}
        - {name: store, hostPath: {path: "@STORE@", type: Directory}}
        - {name: dev, hostPath: {path: /dev}}
        - {name: usr, hostPath: {path: /usr}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: node, namespace: lab-csi}
spec:
  selector: {matchLabels: {app: node}}
  updateStrategy: {rollingUpdate: {maxUnavailable: 100%}}
  template:
    metadata: {labels: {app: node}}
    spec:
      automountServiceAccountToken: false
      tolerations: [{operator: Exists}]
      containers:
        - name: driver
          image: lab.local/pause:1
          command:
            - /driver/driver
            - node
            - /store
            - /var/lib/kubelet/plugins/csi.lab.local/csi.sock
            - $(NODE)
            - /var/lib/kubelet/plugins_registry/csi.lab.local-reg.sock
          env:
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: EXT2FS_NO_MTAB_OK, value: "1"} # the image has no /etc/mtab
          securityContext: {privileged: true}
          volumeMounts:
            - {name: driver, mountPath: /driver, readOnly: true}
            - {name: store, mountPath: /store}
            - {name: kubelet, mountPath: /var/lib/kubelet, mountPropagation: Bidirectional}
            - {name: dev, mountPath: /dev}
            - {name: usr, mountPath: /usr, readOnly: true}
            - {name: usr, mountPath: /lib, subPath: lib, readOnly: true}
            - {name: usr, mountPath: /lib64, subPath: lib64, readOnly: true}
      volumes:
        - {name: driver, hostPath: {path: "@DRIVER@", type: Directory}}
        - {name: store, hostPath: {path: "@STORE@", type: Directory}}
        - {name: kubelet, hostPath: {path: /var/lib/kubelet}}
        - {name: dev, hostPath: {path: /dev}}
        - {name: usr, hostPath: {path: /usr}}
