# An S3 server for the lab, with TLS from a private CA. Package framework creates the namespace, the image and the Secret
# "credentials", and applies this file with the server's arguments and the namespace filled in.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: self-signed}
spec: {selfSigned: {}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: ca}
spec:
  isCA: true
  commonName: lab S3 CA
  secretName: ca
  privateKey: {algorithm: ECDSA}
  issuerRef: {name: self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: ca}
spec: {ca: {secretName: ca}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: server}
spec:
  dnsNames: [s3.NAMESPACE.svc]
  secretName: server
  privateKey: {algorithm: ECDSA}
  issuerRef: {name: ca}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 5Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: s3}
spec:
  selector: {app: s3}
  ports: [{name: https, port: 9000}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: s3}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: s3}}
  template:
    metadata: {labels: {app: s3}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 2
      securityContext: {runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
      containers:
      - name: s3
        image: lab.local/s3:1
        resources: {requests: {cpu: 10m}} # a BestEffort Pod starves on a busy host
        imagePullPolicy: Never
        args: ARGUMENTS
        env:
        - {name: HOME, value: /meta}
        - {name: MINIO_BROWSER, value: "off"}
        - {name: MINIO_UPDATE, value: "off"}
        - {name: MINIO_CI_CD, value: "on"} # small buffers
        - {name: MINIO_ROOT_USER, valueFrom: {secretKeyRef: {name: credentials, key: accessKeyId}}}
        - {name: MINIO_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: credentials, key: secretAccessKey}}}
        - {name: ROOT_ACCESS_KEY, valueFrom: {secretKeyRef: {name: credentials, key: accessKeyId}}}
        - {name: ROOT_SECRET_KEY, valueFrom: {secretKeyRef: {name: credentials, key: secretAccessKey}}}
        readinessProbe: {tcpSocket: {port: 9000}, periodSeconds: 2}
        volumeMounts:
        - {name: data, mountPath: /data, subPath: data}
        - {name: data, mountPath: /meta, subPath: meta}
        - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
      - {name: data, persistentVolumeClaim: {claimName: data}}
      - name: tls
        secret:
          secretName: server
          items: [{key: tls.crt, path: public.crt}, {key: tls.key, path: private.key}, {key: ca.crt, path: CAs/ca.crt}]
