# An instance takes, renews and gives back the Lease <cluster>-primary of its own Cluster, under its own name. Whether the
# Lease of another has expired is not judged here: each instance judges it by its own clock.
#
# Leases that are not cnmsql's, those of nodes above all, are never looked at.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: instance-lease
  labels:
    mysql.cnmsql.co/policy: instance-lease # by which the operator sees that it is there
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
  # A holder is <instance>/<UID of its Pod>. The token that a Pod is given names the Pod.
  - name: pod
    expression: >-
      has(request.userInfo.extra) && 'authentication.kubernetes.io/pod-uid' in request.userInfo.extra ?
      request.userInfo.extra['authentication.kubernetes.io/pod-uid'][0] : ''
  # The metadata and the specification before and after, and what the write changes of them.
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
  # Who takes, renews or gives back the Lease says whether it is renewed, and who takes it which of its processes does.
  - name: own
    expression: "variables.handoff + ['mysql.cnmsql.co/reasserted', 'mysql.cnmsql.co/kept', 'mysql.cnmsql.co/boot']"
  validations:
  - expression: request.operation == 'UPDATE'
    message: an instance may neither make nor delete a Lease, only write that of its Cluster
  - expression: variables.home == request.namespace && variables.cluster + '-primary' == request.name
    messageExpression: >-
      variables.account + ' of namespace ' + variables.home + ' may write Lease ' + variables.home + '/' +
      variables.cluster + '-primary and no other, so not ' + request.namespace + '/' + request.name
  - expression: size(variables.metadata) == 0
    messageExpression: >-
      variables.metadata.map(f, 'metadata.' + string(f)).join(', ') + ': an instance may change nothing of the metadata but annotations of its own'
  - expression: variables.noted.all(a, a in variables.own)
    messageExpression: >-
      'metadata.annotations: an instance may not change ' +
      variables.noted.filter(a, !(a in variables.own)).map(a, string(a)).join(', ')
  - expression: size(variables.foreign) == 0
    messageExpression: >-
      variables.foreign.map(f, 'spec.' + string(f)).join(', ') + ': an instance may not change this'
  - expression: variables.holderAfter == '' || variables.holds
    messageExpression: >-
      'spec.holderIdentity: ' + variables.instance + ' may take the Lease for itself alone, as ' + variables.instance + '/' +
      (variables.pod == '' ? '<UID of its Pod>' : variables.pod) + ', not as ' + variables.holderAfter
  - expression: variables.holderAfter != '' || variables.held
    messageExpression: >-
      'spec.holderIdentity: the Lease is ' + (variables.holderBefore == '' ? 'free' : 'held by ' + variables.holderBefore) +
      ', so ' + variables.instance + ' may take it and cannot give it back'
  # As long as PrimaryLeaseTTL in api/v1alpha1.
  - expression: >-
      has(variables.now.leaseDurationSeconds) && (variables.now.leaseDurationSeconds == 15 ||
      has(variables.was.leaseDurationSeconds) && variables.was.leaseDurationSeconds == variables.now.leaseDurationSeconds)
    message: 'spec.leaseDurationSeconds: an instance takes the Lease for 15 seconds'
  - expression: >-
      variables.transitions == (has(variables.now.leaseTransitions) ? int(variables.now.leaseTransitions) : 0)
    messageExpression: >-
      'spec.leaseTransitions: counts those who took the Lease from another, so it is ' + string(variables.transitions) + ' now'
  - expression: >-
      variables.taken || has(variables.was.acquireTime) == has(variables.now.acquireTime) &&
      (!has(variables.was.acquireTime) || variables.was.acquireTime == variables.now.acquireTime)
    message: 'spec.acquireTime: is when the Lease was taken, and changes with the holder alone'
  # Only its holder leaves a Lease free, by what stands above.
  - expression: variables.noted.all(a, !(a in variables.handoff)) || variables.holderAfter == ''
    message: 'metadata.annotations: a handoff is written by the holder that gives the Lease back, in the same write'
  - expression: "!('mysql.cnmsql.co/reasserted' in variables.noted) || variables.held && variables.holds"
    message: 'metadata.annotations: mysql.cnmsql.co/reasserted is written by the holder, which keeps the Lease'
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
