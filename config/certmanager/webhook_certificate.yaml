# The operator's webhook certificate. config/transformers fills in the names of other objects.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: operator-webhook
  namespace: system
spec:
  secretName: cnmsql-operator-webhook-tls
  dnsNames:
  - operator-webhook.system.svc
  - operator-webhook.system.svc.cluster.local
  usages: [server auth]
  privateKey:
    algorithm: ECDSA
    size: 256
    rotationPolicy: Always
  issuerRef:
    kind: Issuer
    name: operator-ca
