cluster:
  metadata:
    creationTimestamp: "2026-11-30T16:07:26Z"
    generation: 1
    name: demo
    namespace: default
    resourceVersion: "1241"
    uid: e5d30701-dd34-4d37-987a-152c6d16e87a
  spec:
    affinity: {}
    enablePDB: true
    enableSwitchoverOnDrain: true
    failoverPolicy: {}
    flavor: mysql
    imageName: mysql:9.7
    instances: 3
    maxSwitchoverDelay: 3600
    maxSyncReplicas: 1
    minSyncReplicas: 1
    mysql:
      semiSync:
        dataDurability: preferred
        enabled: true
        timeoutMillis: 4294967295
    replication:
      mode: async
    resources: {}
    smartShutdownTimeout: 30
    storage:
      size: "0"
  status:
    certificates:
      expirations:
        demo-1-server-tls: "2027-02-28T16:07:27Z"
        demo-2-server-tls: "2027-02-28T16:07:27Z"
        demo-3-server-tls: "2027-02-28T16:07:28Z"
        demo-ca: "2036-11-27T16:07:27Z"
        demo-client-tls: "2027-02-28T16:07:27Z"
        demo-replication-tls: "2027-02-28T16:07:27Z"
    conditions:
    - lastTransitionTime: "2026-11-30T16:08:10Z"
      message: every commit waits for 1 acknowledgements
      observedGeneration: 1
      reason: Healthy
      status: "True"
      type: SemiSyncReady
    - lastTransitionTime: "2026-11-30T16:08:34Z"
      message: a writable primary and every replica are ready
      observedGeneration: 1
      reason: Healthy
      status: "True"
      type: Ready
    - lastTransitionTime: "2026-11-30T16:08:34Z"
      message: nothing is being changed
      observedGeneration: 1
      reason: Healthy
      status: "False"
      type: Progressing
    - lastTransitionTime: "2026-11-30T16:07:26Z"
      message: nothing is missing
      observedGeneration: 1
      reason: Healthy
      status: "False"
      type: Degraded
    - lastTransitionTime: "2026-11-30T16:07:26Z"
      message: no failover is held back
      observedGeneration: 1
      reason: NotFailing
      status: "False"
      type: FailoverBlocked
    - lastTransitionTime: "2026-11-30T16:07:26Z"
      message: the specification can be carried out
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: SpecValid
    - lastTransitionTime: "2026-11-30T16:07:26Z"
      message: every Pod and volume is as the present specification asks for
      observedGeneration: 1
      reason: Reconciled
      status: "True"
      type: UpToDate
    - lastTransitionTime: "2026-11-30T16:07:26Z"
      message: every Service exists as it should
      observedGeneration: 1
      reason: Reconciled
      status: "True"
      type: ServicesReady
    - lastTransitionTime: "2026-11-30T16:07:26Z"
      message: every Secret exists and is complete
      observedGeneration: 1
      reason: Reconciled
      status: "True"
      type: CredentialsReady
    - lastTransitionTime: "2026-11-30T16:07:28Z"
      message: every certificate is issued
      observedGeneration: 1
      reason: Reconciled
      status: "True"
      type: CertificatesReady
    - lastTransitionTime: "2026-11-30T16:07:27Z"
      message: the primary Lease and every instance's identity exist as they should
      observedGeneration: 1
      reason: Reconciled
      status: "True"
      type: LeaseReady
    currentPrimary: demo-1
    currentPrimaryGeneration: 1
    currentPrimaryServerUUID: 296d3562-ecd8-11f1-8d66-3ab3b363f476
    currentPrimaryTimestamp: "2026-11-30T16:07:46.229265Z"
    establishedAt: "2026-11-30T16:08:34Z"
    flavor: mysql
    gtidExecutedByInstance:
      demo-1: 296d3562-ecd8-11f1-8d66-3ab3b363f476:1-3
      demo-2: 296d3562-ecd8-11f1-8d66-3ab3b363f476:1-3
      demo-3: 296d3562-ecd8-11f1-8d66-3ab3b363f476:1-3
    gtidExecutedUpdatedAt: "2026-11-30T16:08:34Z"
    image: mysql:9.7
    instanceNames:
    - demo-1
    - demo-2
    - demo-3
    instances: 3
    labelSelector: mysql.cnmsql.co/cluster=demo
    latestGeneratedNode: 3
    observedGeneration: 1
    phase: Ready
    primaryHealthySince: "2026-11-30T16:07:46.462486Z"
    primaryKnows:
    - demo-1
    - demo-2
    - demo-3
    primaryLease:
      holder: demo-1/c07dc870-9704-4d25-8bc3-7b85b6ca0fc8
      since: "2026-11-30T16:07:46Z"
    promotionGTIDExecuted: 296d3562-ecd8-11f1-8d66-3ab3b363f476:1-3
    readyInstances: 3
    semiSync:
      ackers:
      - demo-2
      - demo-3
      active: true
      configured: 1
      effective: 1
    targetPrimary: demo-1
    targetPrimaryTimestamp: "2026-11-30T16:07:28.027419Z"
fresh: true
instances:
- asked: true
  certificateReady: true
  name: demo-1
  ordinal: 1
  pod:
    ready: true
    role: primary
    routable: true
    running: true
    uid: c07dc870-9704-4d25-8bc3-7b85b6ca0fc8
  report:
    boot: f5b35c71-7322-422c-b4a8-b884bd13362b
    clusterUID: e5d30701-dd34-4d37-987a-152c6d16e87a
    instance: demo-1
    lease:
      held: true
      peers:
      - demo-2
      - demo-3
      renewedAgoMillis: 1574
    managerVersion: e1bd2e6
    mysql:
      executed: 296d3562-ecd8-11f1-8d66-3ab3b363f476:1-3
      purged: ""
      readOnly: false
      semiSync:
        clients: 2
        replicaActive: false
        replicaEnabled: false
        sourceActive: true
        sourceEnabled: true
        waitFor: 1
        waiting: 0
      serverUUID: 296d3562-ecd8-11f1-8d66-3ab3b363f476
      superReadOnly: false
    podUID: c07dc870-9704-4d25-8bc3-7b85b6ca0fc8
    readAt: "2026-11-30T16:08:37.706864037Z"
    role:
      doing: primary in generation 1
      errant: ""
      generation: 1
      intentAgeMillis: 2882
      name: primary
    sequence: 256
    server:
      configHash: 9f58f5b2d5747a9d
      since: "2026-11-30T16:07:46.030685372Z"
      state: running
      version: 9.7.4-2
      wantedConfigHash: 9f58f5b2d5747a9d
  volumes:
  - name: demo-1
    ours: true
- asked: true
  certificateReady: true
  name: demo-2
  ordinal: 2
  pod:
    ready: true
    role: replica
    routable: true
    running: true
    uid: 2cb4bf81-2d83-448f-acf0-49014bbbd401
  report:
    boot: 4a535d60-4985-4cb5-a631-f3373bc4b7cc
    clusterUID: e5d30701-dd34-4d37-987a-152c6d16e87a
    instance: demo-2
    lease:
      held: false
      renewedAgoMillis: -1
    managerVersion: e1bd2e6
    mysql:
      executed: 296d3562-ecd8-11f1-8d66-3ab3b363f476:1-3
      purged: 296d3562-ecd8-11f1-8d66-3ab3b363f476:1-3
      readOnly: true
      replication:
        connected: true
        heartbeatAgeMillis: 1199
        ioRunning: true
        received: ""
        secondsBehind: 0
        sourceHost: demo-1.default.svc
        sourceUUID: 296d3562-ecd8-11f1-8d66-3ab3b363f476
        sqlRunning: true
      semiSync:
        clients: 0
        replicaActive: true
        replicaEnabled: true
        sourceActive: false
        sourceEnabled: false
        waitFor: 1
        waiting: 0
      serverUUID: 33a1d247-ecd8-11f1-9c89-eaa863c5e717
      superReadOnly: true
    podUID: 2cb4bf81-2d83-448f-acf0-49014bbbd401
    readAt: "2026-11-30T16:08:37.721683196Z"
    role:
      doing: following demo-1
      errant: ""
      generation: 1
      intentAgeMillis: 2922
      name: replica
    sequence: 198
    server:
      configHash: 8f844772c262b943
      lastExit: exit code 16
      since: "2026-11-30T16:08:10.152827069Z"
      state: running
      version: 9.7.4-2
      wantedConfigHash: 8f844772c262b943
  volumes:
  - name: demo-2
    ours: true
- asked: true
  certificateReady: true
  name: demo-3
  ordinal: 3
  pod:
    ready: true
    role: replica
    routable: true
    running: true
    uid: 133205a4-d0ec-42a5-915b-0cd4d059d8f7
  report:
    boot: 3fbe09e3-60e1-47da-8fb8-8823a443ea91
    clusterUID: e5d30701-dd34-4d37-987a-152c6d16e87a
    instance: demo-3
    lease:
      held: false
      renewedAgoMillis: -1
    managerVersion: e1bd2e6
    mysql:
      executed: 296d3562-ecd8-11f1-8d66-3ab3b363f476:1-3
      purged: 296d3562-ecd8-11f1-8d66-3ab3b363f476:1-3
      readOnly: true
      replication:
        connected: true
        heartbeatAgeMillis: 1205
        ioRunning: true
        received: ""
        secondsBehind: 0
        sourceHost: demo-1.default.svc
        sourceUUID: 296d3562-ecd8-11f1-8d66-3ab3b363f476
        sqlRunning: true
      semiSync:
        clients: 0
        replicaActive: true
        replicaEnabled: true
        sourceActive: false
        sourceEnabled: false
        waitFor: 1
        waiting: 0
      serverUUID: 41f728c2-ecd8-11f1-9194-4ad345e4781f
      superReadOnly: true
    podUID: 133205a4-d0ec-42a5-915b-0cd4d059d8f7
    readAt: "2026-11-30T16:08:37.696766486Z"
    role:
      doing: following demo-1
      errant: ""
      generation: 1
      intentAgeMillis: 2873
      name: replica
    sequence: 111
    server:
      configHash: a420ec1bec60f7e7
      lastExit: exit code 16
      since: "2026-11-30T16:08:34.196213781Z"
      state: running
      version: 9.7.4-2
      wantedConfigHash: a420ec1bec60f7e7
  volumes:
  - name: demo-3
    ours: true
lease:
  holder: demo-1/c07dc870-9704-4d25-8bc3-7b85b6ca0fc8
  known: true
  unchanged: 230.997727ms
newAttempt: not-an-attempt
now: "2026-11-30T16:08:37.742888794Z"
