apiVersion: v2
name: cnmsql
description: An operator for replicated MySQL on Kubernetes
type: application
# make helm sets both: version is the operator's version, and appVersion is its image's tag.
version: 0.0.0-dev
appVersion: dev
kubeVersion: ">=1.33.0-0"
home: https://cnmsql.co/operator
keywords: [mysql, database, operator, failover]
