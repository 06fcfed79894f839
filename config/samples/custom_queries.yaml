# Custom queries for mysql_v1alpha1_cluster_monitoring.yaml. This one becomes cnmsql_custom_tables_bytes{name="..."}.
apiVersion: v1
kind: ConfigMap
metadata:
  name: custom-queries
data:
  queries.yaml: |
    tables:
      query: >-
        SELECT table_name AS name, data_length + index_length AS bytes
        FROM information_schema.tables WHERE table_schema = DATABASE()
      database: app
      metrics:
      - name: {usage: LABEL}
      - bytes: {usage: GAUGE, description: Estimated size of a table and its indexes.}
