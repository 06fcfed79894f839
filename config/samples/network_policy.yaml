# Who may connect to the instances of the Cluster demo; for the namespace that it is in. See docs/network.md.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: demo
spec:
  podSelector:
    matchLabels:
      mysql.cnmsql.co/cluster: demo
  policyTypes: [Ingress]
  ingress:
  # Clients: here every Pod of this namespace. From elsewhere, add a namespaceSelector.
  - ports:
    - {protocol: TCP, port: mysql}
    from:
    - podSelector: {}
  # Instances among each other: replication, clones, and whether a peer still sees the primary.
  - ports:
    - {protocol: TCP, port: mysql}
    - {protocol: TCP, port: control}
    from:
    - podSelector:
        matchLabels:
          mysql.cnmsql.co/cluster: demo
  # Backup Jobs clone an instance. Keep this rule if you narrow the one for clients.
  - ports:
    - {protocol: TCP, port: mysql}
    from:
    - podSelector:
        matchLabels:
          mysql.cnmsql.co/backup-cluster: demo
  # The operator.
  - ports:
    - {protocol: TCP, port: control}
    from:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: cnmsql-system}
      podSelector:
        matchLabels:
          app.kubernetes.io/name: cnmsql
          app.kubernetes.io/component: operator
  # Prometheus, wherever in this namespace it runs.
  - ports:
    - {protocol: TCP, port: metrics}
    from:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}
