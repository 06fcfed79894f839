# The CA of the webhook certificate. It outlives the certificates that it issues, so the API server already trusts a
# renewed certificate when the operator starts serving it.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: operator-ca
  namespace: system
spec:
  isCA: true
  commonName: cnmsql-operator-ca
  secretName: cnmsql-operator-ca
  duration: 87600h # ten years
  privateKey:
    algorithm: ECDSA
    size: 256
  issuerRef:
    kind: Issuer
    name: operator-selfsigned
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: operator-ca
  namespace: system
spec:
  ca:
    secretName: cnmsql-operator-ca
