package admissiontest

// Target is a resource and its stored object.
type Target struct {
	Group, Version, Resource, Subresource string
	// Object is in YAML.
	Object string
}

// The targets. Instance c1-1 is the primary in generation 4 and hands over to c1-2; c1-4 was removed.
var (
	Cluster         = Target{Group: "mysql.cnmsql.co", Version: "v1alpha1", Resource: "clusters", Object: cluster}
	ClusterStatus   = of(Cluster, "status")
	PrimaryLease    = Target{Group: "coordination.k8s.io", Version: "v1", Resource: "leases", Object: lease}
	ReplicaPod      = Target{Version: "v1", Resource: "pods", Object: pod}
	ReplicaStatus   = of(ReplicaPod, "status")
	ReplicaDebugged = of(ReplicaPod, "ephemeralcontainers")
)

func of(t Target, subresource string) Target {
	t.Subresource = subresource
	return t
}

const cluster = `
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata:
  name: c1
  namespace: ` + Namespace + `
  labels: {team: shop}
  annotations: {example.com/owner: shop}
spec:
  instances: 3
  imageName: mysql:9.7
  schedulerName: nobody
  storage: {size: 1Gi}
status:
  observedGeneration: 1
  flavor: mysql
  image: mysql:9.7
  instances: 3
  readyInstances: 3
  labelSelector: mysql.cnmsql.co/cluster=c1
  primaryKnows: [c1-1, c1-2, c1-3]
  instanceNames: [c1-1, c1-2, c1-3]
  latestGeneratedNode: 4
  currentPrimary: c1-1
  currentPrimaryTimestamp: "2026-01-02T03:04:05.000006Z"
  currentPrimaryGeneration: 4
  promotionGTIDExecuted: 11111111-1111-1111-1111-111111111111:1-50
  currentPrimaryServerUUID: 11111111-1111-1111-1111-111111111111
  targetPrimary: c1-2
  targetPrimaryTimestamp: "2026-01-02T03:30:00.000001Z"
  primaryTransition:
    attempt: a5
    kind: switchover
    cause: asked
    from: c1-1
    to: c1-2
    generation: 5
    startedAt: "2026-01-02T03:30:00.000001Z"
    deadline: "2026-01-02T04:30:00.000001Z"
  primaryHealthySince: "2026-01-02T03:04:15.000000Z"
  lastFailoverTimestamp: "2026-01-02T03:04:05Z"
  lastFailoverTarget: c1-1
  lastFailoverGeneration: 4
  lastElection: {at: "2026-01-02T03:04:00Z", verdict: c1-1 holds everything, winner: c1-1}
  primaryLease: {holder: c1-1/u1, since: "2026-01-02T03:04:03Z"}
  semiSync: {configured: 1, effective: 1, ackers: [c1-2, c1-3], active: true}
  establishedAt: "2026-01-01T00:00:00Z"
  gtidExecutedByInstance: {c1-1: "11111111-1111-1111-1111-111111111111:1-90"}
  replicationLagByInstance: {c1-2: 12, c1-3: 0}
  phase: Switchover
  phaseReason: the primary moves from c1-1 to c1-2
  conditions:
  - {type: Ready, status: "True", reason: Switchover, message: "", lastTransitionTime: "2026-01-01T00:00:00Z", observedGeneration: 1}
`

const lease = `
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: c1-primary
  namespace: ` + Namespace + `
  labels: {mysql.cnmsql.co/cluster: c1, app.kubernetes.io/managed-by: cnmsql}
  annotations: {mysql.cnmsql.co/handoff-gtid: "22222222-2222-2222-2222-222222222222:1-7", mysql.cnmsql.co/handoff-attempt: a4}
spec:
  holderIdentity: c1-1/u1
  leaseDurationSeconds: 15
  acquireTime: "2026-01-02T03:04:03.000001Z"
  renewTime: "2026-01-02T03:30:00.000001Z"
  leaseTransitions: 3
`

const pod = `
apiVersion: v1
kind: Pod
metadata:
  name: c1-2
  namespace: ` + Namespace + `
  labels: {mysql.cnmsql.co/cluster: c1, mysql.cnmsql.co/instance: c1-2, mysql.cnmsql.co/role: replica}
spec:
  schedulerName: nobody
  automountServiceAccountToken: false
  containers:
  - {name: mysql, image: "mysql:9.7"}
`
