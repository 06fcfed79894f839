---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  labels:
    app.kubernetes.io/managed-by: cnmsql
    mysql.cnmsql.co/cluster: c1
    release: prometheus
  name: c1
  namespace: shop
  ownerReferences:
  - apiVersion: mysql.cnmsql.co/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Cluster
    name: c1
    uid: uid-of-c1
spec:
  podMetricsEndpoints:
  - interval: 30s
    path: /metrics
    port: metrics
    relabelings:
    - replacement: cnmsql-instance
      targetLabel: job
    - sourceLabels:
      - __meta_kubernetes_pod_label_mysql_cnmsql_co_cluster
      targetLabel: cluster
    - sourceLabels:
      - __meta_kubernetes_pod_label_mysql_cnmsql_co_instance
      targetLabel: instance
    scheme: https
    scrapeTimeout: 10s
    tlsConfig:
      ca:
        secret:
          key: ca.crt
          name: c1-metrics-tls
      cert:
        secret:
          key: tls.crt
          name: c1-metrics-tls
      keySecret:
        key: tls.key
        name: c1-metrics-tls
      serverName: c1-rw
  selector:
    matchExpressions:
    - key: mysql.cnmsql.co/instance
      operator: Exists
    matchLabels:
      mysql.cnmsql.co/cluster: c1
---
metadata:
  labels:
    app.kubernetes.io/managed-by: cnmsql
    mysql.cnmsql.co/cluster: c1
    release: prometheus
  name: c1-metrics-tls
  namespace: shop
  ownerReferences:
  - apiVersion: mysql.cnmsql.co/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Cluster
    name: c1
    uid: uid-of-c1
spec:
  commonName: cnmsql-metrics
  duration: 2160h0m0s
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: c1-ca
  privateKey:
    algorithm: ECDSA
    encoding: PKCS8
    rotationPolicy: Always
    size: 256
  renewBefore: 720h0m0s
  secretName: c1-metrics-tls
  secretTemplate:
    labels:
      app.kubernetes.io/managed-by: cnmsql
      mysql.cnmsql.co/cluster: c1
  usages:
  - digital signature
  - ipsec user
status: {}
