cluster:
  metadata:
    generation: 2
    name: c1
    namespace: shop
    uid: uid-of-c1
  spec:
    affinity: {}
    enablePDB: true
    enablePrimaryLease: true
    enableSwitchoverOnDrain: true
    failoverPolicy: {}
    flavor: mysql
    imageName: mysql:9.7
    instances: 3
    maxSwitchoverDelay: 3600
    mysql:
      semiSync:
        dataDurability: preferred
        timeoutMillis: 3600000
    replication:
      heartbeat:
        enabled: true
        interval: 1s
      mode: async
    resources: {}
    smartShutdownTimeout: 30
    storage:
      size: "0"
  status:
    conditions:
    - lastTransitionTime: "2030-01-02T03:04:05Z"
      message: c1-1 is being created
      observedGeneration: 2
      reason: Provisioning
      status: "False"
      type: Ready
    - lastTransitionTime: "2030-01-02T03:04:05Z"
      message: c1-1 is being created
      observedGeneration: 2
      reason: Provisioning
      status: "True"
      type: Progressing
    - lastTransitionTime: "2030-01-02T03:04:05Z"
      message: nothing is missing
      observedGeneration: 2
      reason: Provisioning
      status: "False"
      type: Degraded
    - lastTransitionTime: "2030-01-02T03:04:05Z"
      message: no failover is held back
      observedGeneration: 2
      reason: NotFailing
      status: "False"
      type: FailoverBlocked
    - lastTransitionTime: "2030-01-02T03:04:05Z"
      message: the specification can be carried out
      observedGeneration: 2
      reason: Valid
      status: "True"
      type: SpecValid
    - lastTransitionTime: "2030-01-02T03:04:05Z"
      message: every Pod and volume is as the present specification asks for
      observedGeneration: 2
      reason: Reconciled
      status: "True"
      type: UpToDate
    flavor: mysql
    image: mysql:9.7
    instanceNames:
    - c1-1
    instances: 1
    labelSelector: mysql.cnmsql.co/cluster=c1
    latestGeneratedNode: 1
    observedGeneration: 2
    phase: Provisioning
    phaseReason: c1-1 is being created
    primaryTransition:
      attempt: attempt-new
      cause: bootstrap
      generation: 1
      kind: bootstrap
      reason: first primary
      startedAt: "2030-01-02T03:04:05.000000Z"
      to: c1-1
    targetPrimary: c1-1
    targetPrimaryTimestamp: "2030-01-02T03:04:05.000000Z"
fresh: false
instances: null
lease:
  known: true
newAttempt: attempt-new
now: "2030-01-02T03:04:05Z"
