package admissiontest

// The targets with Group Replication. Instance g1-1 is the primary in generation 4 and hands over to g1-2.
var (
	Group       = Target{Group: "mysql.cnmsql.co", Version: "v1alpha1", Resource: "clusters", Object: group}
	GroupStatus = of(Group, "status")
)

const group = `
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata:
  name: g1
  namespace: ` + Namespace + `
spec:
  instances: 3
  imageName: mysql:9.7
  schedulerName: nobody
  replication: {mode: groupReplication}
  storage: {size: 1Gi}
status:
  instanceNames: [g1-1, g1-2, g1-3]
  currentPrimary: g1-1
  currentPrimaryTimestamp: "2026-01-02T03:04:05.000006Z"
  currentPrimaryGeneration: 4
  targetPrimary: g1-2
  primaryTransition: {attempt: a5, kind: switchover, from: g1-1, to: g1-2, generation: 5, startedAt: "2026-01-02T03:30:00.000001Z"}
  groupReplication:
    groupName: 99999999-9999-9999-9999-999999999999
    bootstrapped: true
    hasQuorum: true
    primaryMember: g1-1
    admitted: [g1-1, g1-2, g1-3]
`

const (
	// newPrimary and newView together are what the operator writes once the group agrees that g1-2 is its primary.
	newPrimary = `{status: {currentPrimary: g1-2, currentPrimaryGeneration: 5, currentPrimaryTimestamp: "2026-01-02T03:30:02.000001Z"}}`
	newView    = `{status: {groupReplication: {primaryMember: g1-2}}}`

	noTransition = `{status: {primaryTransition: null}}`
	operatorOnly = "an instance may not write to a Cluster with Group Replication"
)

var mirrors = []Write{
	{Name: "the operator mirrors a switchover", By: Operator, To: GroupStatus, Change: []string{newPrimary, newView, noTransition}},
	{Name: "the operator mirrors an election", By: Operator, To: GroupStatus, Before: []string{noTransition}, Change: []string{newPrimary, newView}},
	{Name: "the operator mirrors a bootstrap by the same primary", By: Operator, To: GroupStatus, Change: []string{`{status: {currentPrimaryGeneration: 5}}`}},
	{Name: "the operator records a lost quorum", By: Operator, To: GroupStatus, Change: []string{`{status: {groupReplication: {hasQuorum: false}}}`}},
	{Name: "a user requests a switchover in a group", By: Administrator, To: GroupStatus, Change: []string{`{status: {targetPrimary: g1-3}}`}},
	{Name: "a user recovers a group", By: Administrator, To: Group, Change: []string{`{metadata: {annotations: {mysql.cnmsql.co/group-recover: a5=g1-3}}}`}},
}

// byMember is a write to the status by g1-2. rule is the CRD's refusal, which applies to every writer.
func byMember(name, rule string, change ...string) Write {
	return Write{Name: "a member " + name, By: Pod("g1-2", "u2"), To: GroupStatus, Change: change, Refused: operatorOnly, Rule: rule}
}

var members = []Write{
	byMember("writes what the operator would", "", newPrimary, newView),
	byMember("promotes itself as the transition's target", decided, newPrimary),
	byMember("promotes itself without quorum", decided, newPrimary, newView, `{status: {groupReplication: {hasQuorum: false}}}`),
	byMember("names a primary without a generation", together, newView, `{status: {currentPrimary: g1-2}}`),
	byMember("skips a generation", byOne, newPrimary, newView, `{status: {currentPrimaryGeneration: 6}}`),
	byMember("lowers the generation", byOne, `{status: {currentPrimaryGeneration: 3}}`),
	byMember("orders its own bootstrap", "", `{status: {primaryTransition: {kind: bootstrap, from: null}}}`),
	byMember("removes the others from the admitted", "", `{status: {groupReplication: {admitted: [g1-2]}}}`),
	byMember("renames the group", "is set once", `{status: {groupReplication: {groupName: 88888888-8888-8888-8888-888888888888}}}`),
	byMember("clears bootstrapped", "is never cleared", `{status: {groupReplication: {bootstrapped: false}}}`),
	byMember("removes the group's status", "is set once", `{status: {groupReplication: null}}`),
	{
		Name: "a member recovers its group", By: Pod("g1-2", "u2"), To: Group, Refused: operatorOnly,
		Change: []string{`{metadata: {annotations: {mysql.cnmsql.co/group-recover: "a5=g1-1,g1-3"}}}`},
	},
	{Name: "a member deletes its Cluster", By: Pod("g1-2", "u2"), To: Group, Verb: Delete, Refused: operatorOnly},
	{
		Name: "an asynchronous replica promotes itself with a group's view", By: Pod("c1-3", "u3"), To: ClusterStatus,
		Change:  []string{promotion, `{status: {currentPrimary: c1-3, groupReplication: {hasQuorum: true, primaryMember: c1-3}}}`},
		Refused: "status.groupReplication: an instance may not change this", Rule: decided,
	},
}
