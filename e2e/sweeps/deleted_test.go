package sweeps

import (
	"slices"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

const (
	ofDemo = " -l " + api.LabelCluster + "=demo"
	// recreatedKinds hold no state that the operator cannot rebuild.
	recreatedKinds = "service,role,rolebinding,pdb,lease,certificate,issuer"
	// holdDeletion and releaseDeletion take the objects' names from a pipe.
	holdDeletion    = ` | xargs kubectl patch --type=merge -p '{"metadata":{"finalizers":["example.com/hold"]}}'`
	releaseDeletion = ` | xargs kubectl patch --type=merge -p '{"metadata":{"finalizers":null}}'`
	rollOutTeam     = `kubectl patch mysql demo --type=merge -p '{"spec":{"env":[{"name":"TEAM","value":"shop"}]}}'`
)

func withTeam(s *api.ClusterSpec) { s.Env = []corev1.EnvVar{{Name: "TEAM", Value: "shop"}} }

func TestSweepDeletedWithReplicas(t *testing.T) {
	extended(featureOperations).Parallel(t)
	sweep{
		name: "deleted", flavor: api.FlavorMariaDB, instances: 3, final: withTeam,
		mistakes: []mistake{
			deleteAllPVCs,
			{name: "edit labels and objects, and switch over", commit: editOwnedObjects},
			{name: "leave deletions pending, and operate", commit: operateWithPendingDeletions},
			{name: "delete objects and hibernate", commit: func(t *testing.T, r *sweepRun) { r.deletesOwned(t); r.hibernatesAndWakes(t) }},
			{name: "delete objects and switch over", commit: func(t *testing.T, r *sweepRun) { r.deletesOwned(t); r.promotesAReplica(t) }},
			{name: "delete the ServiceAccounts and restart", commit: deleteServiceAccounts, runbook: "A ServiceAccount was deleted"},
			leaveReplicaObjectPending("pod", ""),
			leaveReplicaObjectPending("serviceaccount", "-instance"),
		},
	}.run(t)
}

func TestSweepDeletedInAGroup(t *testing.T) {
	extended(featureGroup).Parallel(t)
	sweep{
		name: "deleted-group", flavor: api.FlavorMySQL, instances: 3, group: true,
		mistakes: []mistake{
			deleteAllPVCs,
			{name: "edit labels and objects, and switch over", commit: editOwnedObjects},
			{name: "delete the ServiceAccounts", commit: deleteServiceAccounts, correct: awaitNewTokens},
			{name: "delete objects and hibernate", commit: func(t *testing.T, r *sweepRun) { r.deletesOwned(t); r.hibernatesAndWakes(t) }},
		},
	}.run(t)
}

// deletesOwned deletes what the operator recreates, and waits until it has.
func (r *sweepRun) deletesOwned(t *testing.T) {
	t.Helper()
	r.undoesChange(t, "kubectl delete --wait=false "+recreatedKinds+ofDemo,
		"kubectl delete --wait=false --ignore-not-found secret demo-control demo-replication demo-trust demo-client-tls demo-1-server-tls "+
			status(t, r.e, r.cluster).StoreSecretName())
}

// undoesChange runs commands, and waits until the Cluster's objects are as before. The judge reads only some kinds.
// It omits the Jobs' ServiceAccount, which the operator repairs only before a Job.
func (r *sweepRun) undoesChange(t *testing.T, commands ...string) {
	t.Helper()
	read := func() (string, error) {
		return r.e.Kubectl(t.Context(), "get", "-n", r.cluster.Namespace, "pod,pvc,secret,serviceaccount,"+recreatedKinds,
			"-l", api.LabelCluster+"=demo", "--field-selector", "metadata.name!=demo-backup", "-o",
			`jsonpath={range .items[*]}{.kind} {.metadata.name} {.metadata.labels} {.rules}{.subjects}{.spec.selector}{.spec.minAvailable}{.spec.dnsNames}{"\n"}{end}`)
	}
	before, err := read()
	must(t, err)
	r.types(t, commands...)
	NewWithT(t).Eventually(read, reportedWithin, "2s").Should(Equal(before))
	r.settles(t)
}

func (r *sweepRun) firstReplica(t *testing.T) string {
	t.Helper()
	s := status(t, r.e, r.cluster).Status
	return slices.DeleteFunc(s.InstanceNames, func(name string) bool { return name == s.CurrentPrimary })[0]
}

func (r *sweepRun) promotesAReplica(t *testing.T) {
	t.Helper()
	r.types(t, "kubectl cnmsql promote demo "+r.firstReplica(t)+" --wait")
	r.settles(t)
}

func (r *sweepRun) hibernatesAndWakes(t *testing.T) {
	t.Helper()
	r.types(t, "kubectl cnmsql hibernate on demo --yes --wait", "kubectl cnmsql hibernate off demo --wait")
	r.settles(t)
}

func editOwnedObjects(t *testing.T, r *sweepRun) {
	r.undoesChange(t,
		"kubectl label --overwrite pod"+ofDemo+" "+api.LabelRole+"=primary "+api.LabelRoutable+"- "+api.LabelInstance+"=other",
		"kubectl label pod,pvc,serviceaccount,"+recreatedKinds+ofDemo+" "+api.LabelCluster+"-",
		`kubectl patch service demo-rw demo-1 -p '{"spec":{"selector":{"app":"other"}}}'`,
		`kubectl patch role demo-1-instance --type=merge -p '{"rules":[]}'`,
		`kubectl patch rolebinding demo-2-instance --type=merge -p '{"subjects":[]}'`,
		`kubectl patch pdb demo -p '{"spec":{"minAvailable":0}}'`)
	r.promotesAReplica(t)
	r.types(t, "kubectl cnmsql backup demo --wait")
	r.typesAndReads(t, "kubectl get -o name serviceaccount"+ofDemo, "serviceaccount/demo-backup")
}

func operateWithPendingDeletions(t *testing.T, r *sweepRun) {
	r.types(t, "kubectl get -o name "+recreatedKinds+ofDemo+" > held", "echo secret/demo-control secret/demo-replication secret/demo-trust >> held",
		"cat held"+holdDeletion, "xargs kubectl delete --wait=false < held", rollOutTeam)
	must(t, r.await(t, "the rollout", sweepWithin, func(c *api.Cluster) bool { return c.Status.Rollout.Open() }))
	r.settles(t)
	r.types(t, "kubectl cnmsql restart demo --yes "+r.firstReplica(t)+" --wait")
	r.settles(t)
	r.promotesAReplica(t)
	r.hibernatesAndWakes(t)
	// The patch fails if the operator has completed a deletion.
	r.undoesChange(t, "cat held"+releaseDeletion)
}

func deleteServiceAccounts(t *testing.T, r *sweepRun) {
	r.types(t, "kubectl delete --wait=false serviceaccount"+ofDemo)
	r.reports(t, "ServiceAccount")
	if status(t, r.e, r.cluster).UsesGroup() {
		return
	}
	r.reports(t, "demo-1, demo-2, demo-3")
	NewWithT(t).Expect(r.run(t, "kubectl cnmsql promote demo "+r.firstReplica(t)+" --wait")).NotTo(Succeed(), "the target cannot take the lease")
	writeMore(t, r.writer)
}

func awaitNewTokens(t *testing.T, r *sweepRun) {
	t.Helper()
	must(t, r.await(t, "the Pods to be replaced", sweepWithin, func(c *api.Cluster) bool { return c.Status.PhaseReason == "" }))
}

func leaveReplicaObjectPending(kind, suffix string) mistake {
	var object string
	return mistake{
		name: "leave the deletion of a replica's " + kind + " pending",
		commit: func(t *testing.T, r *sweepRun) {
			object = kind + "/" + r.firstReplica(t) + suffix
			r.types(t, "echo "+object+holdDeletion, "kubectl delete --wait=false "+object)
			r.reports(t, "example.com/hold")
			writeMore(t, r.writer)
		},
		correct: func(t *testing.T, r *sweepRun) {
			name := r.firstReplica(t)
			before := pod(t, r.e, r.cluster, name).UID
			r.types(t, "echo "+object+releaseDeletion)
			must(t, r.await(t, "a new Pod", sweepWithin, func(*api.Cluster) bool {
				p := &corev1.Pod{}
				return r.e.Client.Get(t.Context(), r.key(name), p) == nil && p.UID != before
			}))
		},
	}
}
