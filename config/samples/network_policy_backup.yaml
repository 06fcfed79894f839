# Restricts ingress to the backup Jobs and the volume store of the Cluster demo. Use it with network_policy.yaml.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: demo-backup
spec:
  podSelector:
    matchLabels:
      mysql.cnmsql.co/backup-cluster: demo
  policyTypes: [Ingress]
  ingress:
  # The operator reads the progress of Jobs.
  - ports:
    - {protocol: TCP, port: 8080}
    from:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: cnmsql-system}
      podSelector:
        matchLabels:
          app.kubernetes.io/name: cnmsql
          app.kubernetes.io/component: operator
  # Instances archive to, and recover from, a volume store.
  - ports:
    - {protocol: TCP, port: 8444}
    from:
    - podSelector:
        matchLabels:
          mysql.cnmsql.co/cluster: demo
