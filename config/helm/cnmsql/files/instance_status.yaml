# An instance writes one thing into its Cluster: that it is the primary now, when status.primaryTransition names it. The
# API server itself judges that, so a promotion needs no operator that runs.
#
# A validation that comes first speaks first. None fails where fields are missing: a failure would be a refusal without
# words.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: instance-status
  labels:
    mysql.cnmsql.co/policy: instance-status # by which the operator sees that it is there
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
  # The metadata before and after, and what the write changes of it.
  - name: metadataBefore
    expression: 'oldObject != null ? dyn(oldObject.metadata) : dyn({})'
  - name: metadataAfter
    expression: 'object != null ? dyn(object.metadata) : dyn({})'
  - name: metadata
    expression: >-
      (variables.metadataAfter.filter(f, !(f in variables.metadataBefore) || variables.metadataBefore[f] != variables.metadataAfter[f]) +
      variables.metadataBefore.filter(f, !(f in variables.metadataAfter))).filter(f, !(f in ['managedFields', 'resourceVersion']))
  # The same of the status.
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
  # The change of the primary that is under way.
  - name: target
    expression: "has(variables.was.primaryTransition) ? string(variables.was.primaryTransition.to) : ''"
  - name: targetGeneration
    expression: 'has(variables.was.primaryTransition) ? int(variables.was.primaryTransition.generation) : 0'
  validations:
  - expression: request.operation == 'UPDATE' && has(request.subResource) && request.subResource == 'status'
    message: an instance may write nothing of a Cluster but its own promotion, into the status
  - expression: variables.home == request.namespace && variables.cluster == request.name
    messageExpression: >-
      variables.account + ' of namespace ' + variables.home + ' is an instance of Cluster ' +
      variables.home + '/' + variables.cluster + ' and may not write to Cluster ' +
      request.namespace + '/' + request.name
  - expression: size(variables.metadata) == 0 && (object == null || oldObject == null || object.spec == oldObject.spec)
    message: an instance may change neither spec nor metadata of its Cluster
  - expression: size(variables.foreign) == 0
    messageExpression: >-
      variables.foreign.map(f, 'status.' + string(f)).join(', ') + ': an instance may not change this, only what ' +
      'its promotion consists of: currentPrimary, currentPrimaryGeneration, currentPrimaryTimestamp, ' +
      'promotionGTIDExecuted and currentPrimaryServerUUID'
  - expression: has(variables.was.instanceNames) && variables.instance in variables.was.instanceNames
    messageExpression: >-
      'status.currentPrimary: ' + variables.instance + ' is no instance of this Cluster any more; status.instanceNames does not name it'
  - expression: variables.primaryAfter == variables.instance
    messageExpression: >-
      'status.currentPrimary: ' + variables.instance + ' may name itself alone, not ' +
      (variables.primaryAfter == '' ? 'nobody' : variables.primaryAfter)
  - expression: variables.target == variables.instance
    messageExpression: >-
      'status.currentPrimary: ' + (!has(variables.was.primaryTransition) ? 'no change of the primary is under way' :
      variables.target == '' ? 'the primary has still to stop, and nobody was elected yet' :
      'the role is going to ' + variables.target + ', not to ' + variables.instance) + ' (status.primaryTransition)'
  - expression: variables.targetGeneration == variables.generationBefore + 1
    messageExpression: >-
      'status.currentPrimaryGeneration: status.primaryTransition is for generation ' + string(variables.targetGeneration) +
      ', and the one after the present is ' + string(variables.generationBefore + 1)
  - expression: variables.generationAfter == variables.generationBefore + 1
    messageExpression: >-
      'status.currentPrimaryGeneration: a promotion makes ' + string(variables.generationBefore + 1) + ' of ' +
      string(variables.generationBefore) + ', not ' + string(variables.generationAfter)
  - expression: has(variables.now.currentPrimaryTimestamp)
    message: 'status.currentPrimaryTimestamp: a promotion has one'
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
