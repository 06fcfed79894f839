# Issues the operator's own certificates. The operator creates a separate issuer for each Cluster.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: operator-selfsigned
  namespace: system
spec:
  selfSigned: {}
