# An emulator and its token service. Package framework creates the image and the Secret "emulator", and applies this file
# with the emulator's name and arguments filled in.
apiVersion: v1
kind: Service
metadata: {name: emulator}
spec:
  selector: {app: emulator}
  ports: [{name: tokens, port: 8443}, {name: metadata, port: 8080}, {name: azurite, port: 10000}]
---
apiVersion: v1
kind: Pod
metadata: {name: emulator, labels: {app: emulator}}
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
  containers:
  - name: emulator
    image: lab.local/EMULATOR:1
    imagePullPolicy: Never
    args: ARGUMENTS
    env:
    - {name: HOME, value: /data}
    - {name: AZURITE_ACCOUNTS, valueFrom: {secretKeyRef: {name: emulator, key: accounts}}}
    readinessProbe: {tcpSocket: {port: PORT}, periodSeconds: 1}
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
    volumeMounts:
    - {name: secret, mountPath: /secret}
    - {name: data, mountPath: /data}
    - {name: bucket, mountPath: /buckets/backups}
  - name: tokens
    image: lab.local/EMULATOR:1
    imagePullPolicy: Never
    command: [/tokens]
    readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
    volumeMounts: [{name: secret, mountPath: /secret}]
  volumes:
  - {name: secret, secret: {secretName: emulator}}
  - {name: data, emptyDir: {}}
  - {name: bucket, emptyDir: {}}
