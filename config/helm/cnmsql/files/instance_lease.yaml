# An instance may acquire, renew and release only its own Cluster's Lease <cluster>-primary, under its own name. This
# policy does not check whether another holder's Lease has expired: each instance does that with its own clock.
#
# Leases that do not belong to cnmsql, such as node Leases, are not matched.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: instance-lease
  labels:
    mysql.cnmsql.co/policy: instance-lease # the operator finds the policy by this label
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchExpressions:
      - {key: mysql.cnmsql.co/cluster, operator: Exists}
    resourceRules:
    - apiGroups: [coordination.k8s.io]
      apiVersions: [v1]
      operations: [CREATE, UPDATE, DELETE]
      resources: [leases]
  matchConditions:
  - name: by-an-instance
    expression: >-
      has(request.userInfo.username) &&
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:[a-z]([-a-z0-9]*[a-z0-9])?-[1-9][0-9]*-instance$')
  variables:
  # The ServiceAccount <cluster>-<n>-instance of the instance <cluster>-<n>.
  - name: home
    expression: request.userInfo.username.split(':')[2]
  - name: account
    expression: request.userInfo.username.split(':')[3]
  - name: instance
    expression: variables.account.substring(0, variables.account.lastIndexOf('-instance'))
  - name: cluster
    expression: variables.instance.substring(0, variables.instance.lastIndexOf('-'))
  # A holder is <instance>/<Pod UID>. The Pod's token carries its UID.
  - name: pod
    expression: >-
      has(request.userInfo.extra) && 'authentication.kubernetes.io/pod-uid' in request.userInfo.extra ?
      request.userInfo.extra['authentication.kubernetes.io/pod-uid'][0] : ''
  # The old and new metadata and spec, and the fields that the request changes.
  - name: metadataBefore
    expression: 'oldObject != null ? dyn(oldObject.metadata) : dyn({})'
  - name: metadataAfter
    expression: 'object != null ? dyn(object.metadata) : dyn({})'
  - name: metadata
    expression: >-
      (variables.metadataAfter.filter(f, !(f in variables.metadataBefore) || variables.metadataBefore[f] != variables.metadataAfter[f]) +
      variables.metadataBefore.filter(f, !(f in variables.metadataAfter))).filter(f, !(f in ['annotations', 'managedFields', 'resourceVersion']))
  - name: was
    expression: 'oldObject != null && has(oldObject.spec) ? dyn(oldObject.spec) : dyn({})'
  - name: now
    expression: 'object != null && has(object.spec) ? dyn(object.spec) : dyn({})'
  - name: holderBefore
    expression: "has(variables.was.holderIdentity) ? string(variables.was.holderIdentity) : ''"
  - name: holderAfter
    expression: "has(variables.now.holderIdentity) ? string(variables.now.holderIdentity) : ''"
  - name: held
    expression: >-
      variables.pod == '' ? variables.holderBefore.startsWith(variables.instance + '/') :
      variables.holderBefore == variables.instance + '/' + variables.pod
  - name: holds
    expression: >-
      variables.pod == '' ? variables.holderAfter.startsWith(variables.instance + '/') :
      variables.holderAfter == variables.instance + '/' + variables.pod
  - name: taken
    expression: variables.holderAfter != '' && variables.holderAfter != variables.holderBefore
  - name: transitions
    expression: >-
      (has(variables.was.leaseTransitions) ? int(variables.was.leaseTransitions) : 0) + (variables.taken ? 1 : 0)
  - name: foreign
    expression: >-
      (variables.now.filter(f, !(f in variables.was) || variables.was[f] != variables.now[f]) + variables.was.filter(f, !(f in variables.now))).
      filter(f, !(f in ['holderIdentity', 'leaseDurationSeconds', 'acquireTime', 'renewTime', 'leaseTransitions']))
  - name: notesBefore
    expression: 'has(variables.metadataBefore.annotations) ? variables.metadataBefore.annotations : dyn({})'
  - name: notesAfter
    expression: 'has(variables.metadataAfter.annotations) ? variables.metadataAfter.annotations : dyn({})'
  - name: noted
    expression: >-
      variables.notesAfter.filter(a, !(a in variables.notesBefore) || variables.notesBefore[a] != variables.notesAfter[a]) +
      variables.notesBefore.filter(a, !(a in variables.notesAfter))
  - name: handoff
    expression: "['mysql.cnmsql.co/handoff-gtid', 'mysql.cnmsql.co/handoff-attempt']"
  # The holder also records whether it renews the Lease, the terms of its grants, and which of its processes acquired it.
  - name: own
    expression: "variables.handoff + ['mysql.cnmsql.co/reasserted', 'mysql.cnmsql.co/kept', 'mysql.cnmsql.co/grant', 'mysql.cnmsql.co/boot', 'mysql.cnmsql.co/source-loss', 'mysql.cnmsql.co/left-out']"
  validations:
  - expression: request.operation == 'UPDATE'
    message: an instance may not create or delete a Lease, only update that of its Cluster
  - expression: variables.home == request.namespace && variables.cluster + '-primary' == request.name
    messageExpression: >-
      variables.account + ' of namespace ' + variables.home + ' may write only Lease ' + variables.home + '/' +
      variables.cluster + '-primary, not ' + request.namespace + '/' + request.name
  - expression: size(variables.metadata) == 0
    messageExpression: >-
      variables.metadata.map(f, 'metadata.' + string(f)).join(', ') + ': an instance may not change metadata other than its own annotations'
  - expression: variables.noted.all(a, a in variables.own)
    messageExpression: >-
      'metadata.annotations: an instance may not change ' +
      variables.noted.filter(a, !(a in variables.own)).map(a, string(a)).join(', ')
  - expression: size(variables.foreign) == 0
    messageExpression: >-
      variables.foreign.map(f, 'spec.' + string(f)).join(', ') + ': an instance may not change this'
  - expression: variables.holderAfter == '' || variables.holds
    messageExpression: >-
      'spec.holderIdentity: ' + variables.instance + ' may acquire the Lease only for itself, as ' + variables.instance + '/' +
      (variables.pod == '' ? '<UID of its Pod>' : variables.pod) + ', not as ' + variables.holderAfter
  - expression: variables.holderAfter != '' || variables.held
    messageExpression: >-
      'spec.holderIdentity: the Lease is ' + (variables.holderBefore == '' ? 'free' : 'held by ' + variables.holderBefore) +
      ', so ' + variables.instance + ' cannot release it'
  # Must equal PrimaryLeaseTTL in api/v1alpha1.
  - expression: >-
      has(variables.now.leaseDurationSeconds) && (variables.now.leaseDurationSeconds == 15 ||
      has(variables.was.leaseDurationSeconds) && variables.was.leaseDurationSeconds == variables.now.leaseDurationSeconds)
    message: 'spec.leaseDurationSeconds: must be 15'
  - expression: >-
      variables.transitions == (has(variables.now.leaseTransitions) ? int(variables.now.leaseTransitions) : 0)
    messageExpression: >-
      'spec.leaseTransitions: must count changes of holder: expected ' + string(variables.transitions)
  - expression: >-
      variables.taken || has(variables.was.acquireTime) == has(variables.now.acquireTime) &&
      (!has(variables.was.acquireTime) || variables.was.acquireTime == variables.now.acquireTime)
    message: 'spec.acquireTime: may change only when the holder changes'
  # The rules above ensure that only the holder releases the Lease.
  - expression: variables.noted.all(a, !(a in variables.handoff)) || variables.holderAfter == ''
    message: 'metadata.annotations: only the holder may write a handoff, in the update that releases the Lease'
  - expression: "!('mysql.cnmsql.co/reasserted' in variables.noted) || variables.held && variables.holds"
    message: 'metadata.annotations: mysql.cnmsql.co/reasserted may be written only by the holder, while it keeps the Lease'
  - expression: "!('mysql.cnmsql.co/source-loss' in variables.noted) || variables.held && variables.holds"
    message: 'metadata.annotations: mysql.cnmsql.co/source-loss may be written only by the holder, while it keeps the Lease'
  - expression: "!('mysql.cnmsql.co/left-out' in variables.noted) || variables.held && variables.holds"
    message: 'metadata.annotations: mysql.cnmsql.co/left-out may be written only by the holder, while it keeps the Lease'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: instance-lease
  labels:
    mysql.cnmsql.co/policy: instance-lease
spec:
  policyName: instance-lease
  validationActions: [Deny]
