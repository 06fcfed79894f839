# An instance writes nothing of Pods, its own or others': labels lead the Services, and an image, a container or an
# annotation more would be a way into a server. Its Role gives it no such right either. Pods that are not cnmsql's are
# never looked at.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: instance-pods
  labels:
    mysql.cnmsql.co/policy: instance-pods # by which the operator sees that it is there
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
    message: an instance may write nothing of a Pod; the operator alone does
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
