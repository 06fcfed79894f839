# The API server asks the operator for a new Cluster and for one whose specification changes, and never else: labels,
# annotations, the status and a deletion do not depend on an operator that runs. The same holds for Backups and
# ScheduledBackups.
#
# cert-manager fills in whom to trust.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: defaults
  annotations:
    cert-manager.io/inject-ca-from: system/operator-webhook # see config/transformers
webhooks:
- name: defaults.clusters.mysql.cnmsql.co
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: operator-webhook
      namespace: system
      path: /mutate-mysql-cnmsql-co-v1alpha1-cluster
  rules:
  - apiGroups: [mysql.cnmsql.co]
    apiVersions: [v1alpha1]
    operations: [CREATE, UPDATE]
    resources: [clusters]
    scope: Namespaced
  matchConditions:
  - name: the-specification-changes
    expression: request.operation == 'CREATE' || object.spec != oldObject.spec
  matchPolicy: Equivalent
  reinvocationPolicy: Never
  sideEffects: None
  timeoutSeconds: 5
  # The operator fills in the same where it works with a Cluster.
  failurePolicy: Ignore
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: validation
  annotations:
    cert-manager.io/inject-ca-from: system/operator-webhook # see config/transformers
webhooks:
- name: validation.clusters.mysql.cnmsql.co
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: operator-webhook
      namespace: system
      path: /validate-mysql-cnmsql-co-v1alpha1-cluster
  rules:
  - apiGroups: [mysql.cnmsql.co]
    apiVersions: [v1alpha1]
    operations: [CREATE, UPDATE]
    resources: [clusters]
    scope: Namespaced
  matchConditions:
  - name: the-specification-changes
    expression: request.operation == 'CREATE' || object.spec != oldObject.spec
  matchPolicy: Equivalent
  sideEffects: None
  timeoutSeconds: 5
  # What is not asked about now would be refused later, in a condition, where whoever applied it may not look.
  failurePolicy: Fail
- name: validation.backups.mysql.cnmsql.co
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: operator-webhook
      namespace: system
      path: /validate-mysql-cnmsql-co-v1alpha1-backup
  rules:
  - apiGroups: [mysql.cnmsql.co]
    apiVersions: [v1alpha1]
    operations: [CREATE, UPDATE]
    resources: [backups]
    scope: Namespaced
  matchConditions:
  - name: the-specification-changes
    expression: request.operation == 'CREATE' || object.spec != oldObject.spec
  matchPolicy: Equivalent
  sideEffects: None
  timeoutSeconds: 5
  failurePolicy: Fail
- name: validation.scheduledbackups.mysql.cnmsql.co
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: operator-webhook
      namespace: system
      path: /validate-mysql-cnmsql-co-v1alpha1-scheduledbackup
  rules:
  - apiGroups: [mysql.cnmsql.co]
    apiVersions: [v1alpha1]
    operations: [CREATE, UPDATE]
    resources: [scheduledbackups]
    scope: Namespaced
  matchConditions:
  - name: the-specification-changes
    expression: request.operation == 'CREATE' || object.spec != oldObject.spec
  matchPolicy: Equivalent
  sideEffects: None
  timeoutSeconds: 5
  failurePolicy: Fail
