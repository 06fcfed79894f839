# The operator's metrics certificate. config/transformers fills in the names of other objects.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: operator-metrics
  namespace: system
spec:
  secretName: cnmsql-operator-metrics-tls
  commonName: cnmsql-operator-metrics # a self-signed certificate without a subject cannot be verified
  dnsNames:
  - operator-metrics.system.svc
  - operator-metrics.system.svc.cluster.local
  issuerRef:
    kind: Issuer
    name: operator-selfsigned
