# An instance may not write to any Pod: labels control Service routing, and a changed image, container or annotation
# could give access to a server. Its Role does not allow it either. Pods that do not belong to cnmsql are not matched.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: instance-pods
  labels:
    mysql.cnmsql.co/policy: instance-pods # the operator finds the policy by this label
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchExpressions:
      - {key: mysql.cnmsql.co/cluster, operator: Exists}
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE, UPDATE, DELETE]
      resources: [pods, pods/*]
  matchConditions:
  - name: by-an-instance
    expression: >-
      has(request.userInfo.username) &&
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:[a-z]([-a-z0-9]*[a-z0-9])?-[1-9][0-9]*-instance$')
  validations:
  - expression: 'false'
    message: an instance may not write to Pods
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: instance-pods
  labels:
    mysql.cnmsql.co/policy: instance-pods
spec:
  policyName: instance-pods
  validationActions: [Deny]
