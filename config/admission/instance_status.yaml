# An instance may write only its own promotion to its Cluster, and only when status.primaryTransition names it. The API
# server enforces this, so a promotion does not need a running operator. With Group Replication it may write nothing.
#
# The first failing validation gives the message. Every expression tolerates missing fields, because an evaluation
# error would deny the request without a useful message.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: instance-status
  labels:
    mysql.cnmsql.co/policy: instance-status # the operator finds the policy by this label
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [mysql.cnmsql.co]
      apiVersions: [v1alpha1]
      operations: [CREATE, UPDATE, DELETE]
      resources: [clusters, clusters/*]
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
  # The old and new metadata, and the fields that the request changes.
  - name: metadataBefore
    expression: 'oldObject != null ? dyn(oldObject.metadata) : dyn({})'
  - name: metadataAfter
    expression: 'object != null ? dyn(object.metadata) : dyn({})'
  - name: metadata
    expression: >-
      (variables.metadataAfter.filter(f, !(f in variables.metadataBefore) || variables.metadataBefore[f] != variables.metadataAfter[f]) +
      variables.metadataBefore.filter(f, !(f in variables.metadataAfter))).filter(f, !(f in ['managedFields', 'resourceVersion']))
  # The same for the status.
  - name: was
    expression: 'oldObject != null && has(oldObject.status) ? dyn(oldObject.status) : dyn({})'
  - name: now
    expression: 'object != null && has(object.status) ? dyn(object.status) : dyn({})'
  - name: changed
    expression: >-
      variables.now.filter(f, !(f in variables.was) || variables.was[f] != variables.now[f]) +
      variables.was.filter(f, !(f in variables.now))
  - name: foreign
    expression: >-
      variables.changed.filter(f, !(f in ['currentPrimary', 'currentPrimaryTimestamp', 'currentPrimaryGeneration',
      'promotionGTIDExecuted', 'currentPrimaryServerUUID']))
  - name: generationBefore
    expression: 'has(variables.was.currentPrimaryGeneration) ? int(variables.was.currentPrimaryGeneration) : 0'
  - name: generationAfter
    expression: 'has(variables.now.currentPrimaryGeneration) ? int(variables.now.currentPrimaryGeneration) : 0'
  - name: primaryAfter
    expression: "has(variables.now.currentPrimary) ? string(variables.now.currentPrimary) : ''"
  # The change of primary in progress.
  - name: target
    expression: "has(variables.was.primaryTransition) ? string(variables.was.primaryTransition.to) : ''"
  - name: targetGeneration
    expression: 'has(variables.was.primaryTransition) ? int(variables.was.primaryTransition.generation) : 0'
  validations:
  - expression: >-
      oldObject == null || !has(oldObject.spec.replication) || !has(oldObject.spec.replication.mode) ||
      oldObject.spec.replication.mode != 'groupReplication'
    message: an instance may not write to a Cluster with Group Replication, because the operator records the primary
  - expression: request.operation == 'UPDATE' && has(request.subResource) && request.subResource == 'status'
    message: an instance may write only its own promotion to the status of a Cluster
  - expression: variables.home == request.namespace && variables.cluster == request.name
    messageExpression: >-
      variables.account + ' of namespace ' + variables.home + ' is an instance of Cluster ' +
      variables.home + '/' + variables.cluster + ' and may not write to Cluster ' +
      request.namespace + '/' + request.name
  - expression: size(variables.metadata) == 0 && (object == null || oldObject == null || object.spec == oldObject.spec)
    message: an instance may not change the spec or metadata of its Cluster
  - expression: size(variables.foreign) == 0
    messageExpression: >-
      variables.foreign.map(f, 'status.' + string(f)).join(', ') + ': an instance may not change this, only the ' +
      'promotion fields: currentPrimary, currentPrimaryGeneration, currentPrimaryTimestamp, ' +
      'promotionGTIDExecuted and currentPrimaryServerUUID'
  - expression: has(variables.was.instanceNames) && variables.instance in variables.was.instanceNames
    messageExpression: >-
      'status.currentPrimary: ' + variables.instance + ' is no longer an instance of this Cluster (status.instanceNames)'
  - expression: variables.primaryAfter == variables.instance
    messageExpression: >-
      'status.currentPrimary: ' + variables.instance + ' may name only itself, not ' +
      (variables.primaryAfter == '' ? 'an empty value' : variables.primaryAfter)
  - expression: variables.target == variables.instance
    messageExpression: >-
      'status.currentPrimary: ' + (!has(variables.was.primaryTransition) ? 'no change of primary is in progress' :
      variables.target == '' ? 'no instance is elected until the old primary has stopped' :
      'the instance to promote is ' + variables.target + ', not ' + variables.instance) + ' (status.primaryTransition)'
  - expression: variables.targetGeneration == variables.generationBefore + 1
    messageExpression: >-
      'status.currentPrimaryGeneration: status.primaryTransition is for generation ' + string(variables.targetGeneration) +
      ', but the next generation is ' + string(variables.generationBefore + 1)
  - expression: variables.generationAfter == variables.generationBefore + 1
    messageExpression: >-
      'status.currentPrimaryGeneration: must increase by 1: expected ' + string(variables.generationBefore + 1) +
      ', got ' + string(variables.generationAfter)
  - expression: has(variables.now.currentPrimaryTimestamp)
    message: 'status.currentPrimaryTimestamp: is required for a promotion'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: instance-status
  labels:
    mysql.cnmsql.co/policy: instance-status
spec:
  policyName: instance-status
  validationActions: [Deny]
