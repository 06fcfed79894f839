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
      message: a writable primary and every replica are ready
      observedGeneration: 2
      reason: Healthy
      status: "True"
      type: Ready
    - lastTransitionTime: "2030-01-02T03:04:05Z"
      message: nothing is being changed
      observedGeneration: 2
      reason: Healthy
      status: "False"
      type: Progressing
    - lastTransitionTime: "2030-01-02T03:04:05Z"
      message: nothing is missing
      observedGeneration: 2
      reason: Healthy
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
    currentPrimary: c1-1
    currentPrimaryGeneration: 3
    currentPrimaryServerUUID: aaaaaaaa-0000-4000-8000-000000000001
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
    phase: Ready
    primaryHealthySince: "2030-01-02T03:04:05.000000Z"
    promotionGTIDExecuted: aaaaaaaa-0000-4000-8000-000000000001:1-50
    readyInstances: 3
    targetPrimary: c1-1
fresh: true
instances:
- age: 100ms
  asked: true
  certificateReady: true
  name: c1-1
  ordinal: 1
  pod:
    cordoned: true
    ready: true
    role: primary
    routable: true
    running: true
    uid: pod-1
  report:
    boot: ""
    clusterUID: ""
    instance: c1-1
    lease:
      held: true
      renewedAgoMillis: 0
    managerVersion: ""
    mysql:
      executed: aaaaaaaa-0000-4000-8000-000000000001:1-100
      purged: ""
      readOnly: false
      semiSync:
        clients: 0
        replicaActive: false
        replicaEnabled: false
        sourceActive: false
        sourceEnabled: false
        waitFor: 0
        waiting: 0
      serverUUID: aaaaaaaa-0000-4000-8000-000000000001
      superReadOnly: false
    podUID: pod-1
    readAt: "0001-01-01T00:00:00Z"
    preflight: {}
    role:
      errant: ""
      generation: 3
      intentAgeMillis: 0
      name: primary
    sequence: 0
    server:
      since: "0001-01-01T00:00:00Z"
      state: running
  volumes:
  - name: c1-1
    ours: true
- age: 100ms
  asked: true
  certificateReady: true
  name: c1-2
  ordinal: 2
  pod:
    ready: true
    role: replica
    routable: true
    running: true
    uid: pod-2
  report:
    boot: ""
    clusterUID: ""
    instance: c1-2
    lease:
      held: false
      renewedAgoMillis: 0
    managerVersion: ""
    mysql:
      executed: aaaaaaaa-0000-4000-8000-000000000001:1-100
      purged: ""
      readOnly: true
      replication:
        connected: true
        heartbeatAgeMillis: 500
        ioRunning: true
        received: aaaaaaaa-0000-4000-8000-000000000001:90-100
        secondsBehind: 0
        sourceHost: c1-1.shop.svc
        sourceUUID: aaaaaaaa-0000-4000-8000-000000000001
        sqlRunning: true
      semiSync:
        clients: 0
        replicaActive: false
        replicaEnabled: false
        sourceActive: false
        sourceEnabled: false
        waitFor: 0
        waiting: 0
      serverUUID: aaaaaaaa-0000-4000-8000-000000000002
      superReadOnly: true
    podUID: pod-2
    readAt: "0001-01-01T00:00:00Z"
    role:
      errant: ""
      generation: 3
      intentAgeMillis: 0
      name: replica
    sequence: 0
    server:
      since: "0001-01-01T00:00:00Z"
      state: running
  volumes:
  - name: c1-2
    ours: true
- age: 100ms
  asked: true
  certificateReady: true
  name: c1-3
  ordinal: 3
  pod:
    ready: true
    role: replica
    routable: true
    running: true
    uid: pod-3
  report:
    boot: ""
    clusterUID: ""
    instance: c1-3
    lease:
      held: false
      renewedAgoMillis: 0
    managerVersion: ""
    mysql:
      executed: aaaaaaaa-0000-4000-8000-000000000001:1-100
      purged: ""
      readOnly: true
      replication:
        connected: true
        heartbeatAgeMillis: 500
        ioRunning: true
        received: aaaaaaaa-0000-4000-8000-000000000001:90-100
        secondsBehind: 0
        sourceHost: c1-1.shop.svc
        sourceUUID: aaaaaaaa-0000-4000-8000-000000000001
        sqlRunning: true
      semiSync:
        clients: 0
        replicaActive: false
        replicaEnabled: false
        sourceActive: false
        sourceEnabled: false
        waitFor: 0
        waiting: 0
      serverUUID: aaaaaaaa-0000-4000-8000-000000000003
      superReadOnly: true
    podUID: pod-3
    readAt: "0001-01-01T00:00:00Z"
    role:
      errant: ""
      generation: 3
      intentAgeMillis: 0
      name: replica
    sequence: 0
    server:
      since: "0001-01-01T00:00:00Z"
      state: running
  volumes:
  - name: c1-3
    ours: true
lease:
  holder: c1-1/pod-1
  known: true
  unchanged: 2s
newAttempt: attempt-new
now: "2030-01-02T03:04:05Z"
