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
      message: being woken; c1-2 resumes as the primary once its server is up, and
        for 10 minutes no other is promoted unless a person asks for one (kubectl
        cnmsql promote c1 INSTANCE)
      observedGeneration: 2
      reason: Waking
      status: "False"
      type: Ready
    - lastTransitionTime: "2030-01-03T03:04:05Z"
      message: being woken; c1-2 resumes as the primary once its server is up, and
        for 10 minutes no other is promoted unless a person asks for one (kubectl
        cnmsql promote c1 INSTANCE)
      observedGeneration: 2
      reason: Waking
      status: "True"
      type: Progressing
    - lastTransitionTime: "2030-01-02T03:04:05Z"
      message: nothing is missing
      observedGeneration: 2
      reason: Waking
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
    - lastTransitionTime: "2030-01-03T03:04:05Z"
      message: being woken; c1-2 resumes as the primary once its server is up, and
        for 10 minutes no other is promoted unless a person asks for one (kubectl
        cnmsql promote c1 INSTANCE)
      observedGeneration: 2
      reason: Waking
      status: "False"
      type: Hibernated
    currentPrimary: c1-2
    currentPrimaryGeneration: 4
    currentPrimaryServerUUID: aaaaaaaa-0000-4000-8000-000000000002
    establishedAt: "2030-01-02T02:04:05Z"
    flavor: mysql
    gtidExecutedByInstance:
      c1-1: aaaaaaaa-0000-4000-8000-000000000001:1-100
      c1-2: aaaaaaaa-0000-4000-8000-000000000001:1-100
      c1-3: aaaaaaaa-0000-4000-8000-000000000001:1-100
    gtidExecutedUpdatedAt: "2030-01-02T03:04:04Z"
    image: mysql:9.7
    instanceNames:
    - c1-1
    - c1-2
    - c1-3
    instances: 3
    labelSelector: mysql.cnmsql.co/cluster=c1
    latestGeneratedNode: 3
    observedGeneration: 2
    phase: Provisioning
    phaseReason: being woken; c1-2 resumes as the primary once its server is up, and
      for 10 minutes no other is promoted unless a person asks for one (kubectl cnmsql
      promote c1 INSTANCE)
    primaryKnows:
    - c1-1
    - c1-2
    - c1-3
    promotionGTIDExecuted: aaaaaaaa-0000-4000-8000-000000000001:1-100
    targetPrimary: c1-2
fresh: true
instances:
- age: 100ms
  asked: false
  certificateReady: true
  name: c1-1
  ordinal: 1
  pod:
    ready: false
    running: false
    uid: new-c1-1
  volumes:
  - name: c1-1
    ours: true
- age: 100ms
  asked: false
  certificateReady: true
  name: c1-2
  ordinal: 2
  pod:
    ready: false
    running: false
    uid: new-c1-2
  volumes:
  - name: c1-2
    ours: true
- age: 100ms
  asked: false
  certificateReady: true
  name: c1-3
  ordinal: 3
  pod:
    ready: false
    running: false
    uid: new-c1-3
  volumes:
  - name: c1-3
    ours: true
lease:
  known: true
  unchanged: 1s
newAttempt: attempt-new
now: "2030-01-03T03:04:05Z"
