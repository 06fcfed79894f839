package sweeps

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestSweepRunbooksOfFailovers(t *testing.T) {
	extended(featureFailover).Parallel(t)
	sweep{
		name: "runbooks-failovers", flavor: api.FlavorMariaDB, instances: 3,
		mistakes: []mistake{
			runbookSemiSyncStalled(), runbookSemiSyncTimedOut(), runbookWritableReplica(), runbookFailedOver(), runbookFailsAgain(),
			runbookBlockedFailover("promote during the cooldown", api.ReasonFailoverBraked, startCooldown, promoteDuringCooldown),
			runbookBlockedFailover("lower the cooldown", api.ReasonFailoverBraked, startCooldown, lowerCooldown),
			runbookBlockedFailover("an unreadable history", api.ReasonHistoryUnreadable, spoilFailoverHistory, removeFailoverHistory),
			runbookBlockedFailover("unfence a missing acker", api.ReasonWitnessesMissing, fenceAnAcker, unfenceTheAcker),
			runbookBlockedFailover("accept a loss", api.ReasonWitnessesMissing, fenceAnAcker, acceptLossOfTheAcker),
			runbookSelfFenced(),
		},
	}.run(t)
}

// downPrimary crashes the primary's server, which cannot start until repair is called. No commit is in flight, so it
// never diverges.
func downPrimary(t *testing.T, r *sweepRun) (name string, repair func()) {
	t.Helper()
	name = status(t, r.e, r.cluster).Status.CurrentPrimary
	repair = preventStart(t, r, name)
	r.writer.BetweenWrites(func() { must(t, r.e.KillServer(t.Context(), r.key(name))) })
	return name, repair
}

// preventStart keeps a server from starting again until repair is called.
func preventStart(t *testing.T, r *sweepRun, name string) (repair func()) {
	t.Helper()
	chmod := func(mode string) {
		r.types(t, "kubectl exec "+name+" -c mysql -- chmod "+mode+" /var/lib/mysql/data/ibdata1")
	}
	chmod("0")
	return func() { chmod("660") }
}

func runbookFailedOver() mistake {
	var old string
	var repair func()
	return mistake{
		name: "a failover", runbook: "CnmsqlPrimaryFailedOver",
		commit: func(t *testing.T, r *sweepRun) {
			must(t, r.e.AwaitAckers(t.Context(), r.cluster, sweepWithin))
			old, repair = downPrimary(t, r)
			awaitSuccessor(t, r.e, r.cluster, old)
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.typesAndReads(t, "kubectl events --for mysql/demo", api.EventServerCrashed, api.EventFailoverStarted)
			r.typesAndReads(t, "kubectl get mysql demo -o jsonpath={."+advised(t, "CnmsqlPrimaryFailedOver", "`status.lastElection`")+"}",
				status(t, r.e, r.cluster).Status.CurrentPrimary)
			r.alertSees(t, old, "cnmsql_instance_up", "0")
			advised(t, "CnmsqlServerDown", "Read its log")
			r.typesAndReads(t, "kubectl logs "+old+" -c mysql | grep -i error", "ibdata1")
			repair()
		},
	}
}

func runbookFailsAgain() mistake {
	return mistake{
		name: "the next primary fails too", runbook: "CnmsqlPrimaryMovesOften",
		commit: func(t *testing.T, r *sweepRun) {
			NewWithT(t).Expect(operatorMetrics(t, r.e)).To(MatchRegexp(`%s\{cause="failed",cluster="demo",namespace="%s"\} [1-9]`,
				advised(t, "CnmsqlPrimaryMovesOften", "cnmsql_promotions_total"), r.Namespace))
		},
		correct: func(t *testing.T, r *sweepRun) {
			startCooldown(t, r)
			old, repair := downPrimary(t, r)
			r.showsSymptom(t, api.ReasonFailoverBraked)
			repair()
			r.settles(t)
			NewWithT(t).Expect(status(t, r.e, r.cluster).Status.CurrentPrimary).To(Equal(old))
		},
	}
}

// runbookBlockedFailover requires that the remedy restores writes while the old primary is still down.
func runbookBlockedFailover(name, reason string, block, remedy func(*testing.T, *sweepRun)) mistake {
	var old string
	var repair func()
	return mistake{
		name: name, runbook: "No primary",
		commit: func(t *testing.T, r *sweepRun) {
			must(t, r.e.AwaitAckers(t.Context(), r.cluster, sweepWithin))
			block(t, r)
			old, repair = downPrimary(t, r)
			r.showsSymptom(t, reason)
		},
		correct: func(t *testing.T, r *sweepRun) {
			remedy(t, r)
			_, err := r.e.AwaitPrimary(t.Context(), r.cluster, old, 2*judgeWithin)
			must(t, err)
			must(t, r.writer.AwaitAcknowledged(t.Context(), time.Now(), judgeWithin))
			repair()
			r.typesSpec(t, `{"failoverPolicy":{"minTimeBetweenFailovers":null}}`)
		},
	}
}

// startCooldown needs the failover of an earlier case.
func startCooldown(t *testing.T, r *sweepRun) {
	r.typesSpec(t, `{"failoverPolicy":{"minTimeBetweenFailovers":"1h"}}`)
	r.settles(t)
}

func promoteDuringCooldown(t *testing.T, r *sweepRun) {
	r.types(t, advised(t, "No primary", "`kubectl cnmsql promote`")+" "+replica(t, r.e, r.cluster))
}

func lowerCooldown(t *testing.T, r *sweepRun) {
	advised(t, "No primary", "lower the field")
	r.typesSpec(t, `{"failoverPolicy":{"minTimeBetweenFailovers":"1s"}}`)
}

// The operator repairs one bad copy from the other, so both writes must land before its next pass.
func spoilFailoverHistory(t *testing.T, r *sweepRun) {
	startCooldown(t, r)
	c := status(t, r.e, r.cluster)
	NewWithT(t).Eventually(func() string {
		must(t, r.e.Client.Status().Patch(t.Context(), c, jsonMerge(`{"status":{"lastFailoverTarget":"other-1"}}`)))
		must(t, r.e.Client.Patch(t.Context(), c, jsonMerge(`{"metadata":{"annotations":{"`+api.AnnotationLastFailoverTarget+`":"other-1"}}}`)))
		return c.Status.LastFailoverTarget
	}, judgeWithin, "200ms").Should(Equal("other-1"))
}

func removeFailoverHistory(t *testing.T, r *sweepRun) {
	advised(t, "No primary", "remove the three `mysql.cnmsql.co/last-failover*` annotations")
	r.types(t, "kubectl annotate mysql demo mysql.cnmsql.co/last-failover{,-target,-generation}-")
}

func fenceAnAcker(t *testing.T, r *sweepRun) {
	r.types(t, "kubectl cnmsql fence on demo --wait "+replica(t, r.e, r.cluster))
}

func unfenceTheAcker(t *testing.T, r *sweepRun) {
	advised(t, "No primary", "unfence the instances that the message names")
	r.types(t, "kubectl cnmsql fence off demo "+status(t, r.e, r.cluster).Status.FencedInstances[0])
}

func acceptLossOfTheAcker(t *testing.T, r *sweepRun) {
	advised(t, "No primary", "accept a loss")
	r.typesAndConfirms(t, "kubectl cnmsql accept-loss demo --wait "+replicasOf(status(t, r.e, r.cluster))[1])
	r.showsSymptom(t, api.ReasonSemiSyncStalled)
	advised(t, "Writes hang", "Bring a replica back")
	unfenceTheAcker(t, r)
}

// The cooldown prevents a failover, after which the operator would replace the Pod.
func runbookSelfFenced() mistake {
	var old string
	var reconnect func()
	return mistake{
		name: "the primary loses the API server", runbook: "CnmsqlSelfFenced",
		commit: func(t *testing.T, r *sweepRun) {
			startCooldown(t, r)
			old = status(t, r.e, r.cluster).Status.CurrentPrimary
			r.writer.BetweenWrites(func() {
				reconnect = groupIsolate(t, r.e, r.cluster, old)
				NewWithT(t).Eventually(func() ([]string, error) {
					return asRoot(t, r.e, r.cluster, old, "SELECT "+r.flavor.ReadOnly)
				}, judgeWithin, "2s").Should(ConsistOf("1"))
			})
		},
		correct: func(t *testing.T, r *sweepRun) {
			advised(t, "CnmsqlSelfFenced", "connection to the API server")
			reconnect()
			must(t, r.writer.AwaitAcknowledged(t.Context(), time.Now(), 2*judgeWithin))
			r.alertSees(t, old, "cnmsql_instance_self_fenced", "0")
		},
	}
}

// The manager reverts the setting long before the alert would fire, so this shows only that the commands work.
func runbookWritableReplica() mistake {
	return mistake{
		name: "a replica is made writable", runbook: "CnmsqlTwoWritableInstances",
		commit: func(t *testing.T, r *sweepRun) {
			must(t, r.e.ControlSQL(t.Context(), r.key("demo-2"), "demo", "SET GLOBAL read_only = OFF"))
		},
		correct: func(t *testing.T, r *sweepRun) {
			readOnly := "SELECT " + advised(t, "CnmsqlTwoWritableInstances", "`@@read_only`")
			r.typesSQL(t, "demo-2", readOnly+", "+advised(t, "CnmsqlTwoWritableInstances", "`@@gtid_binlog_pos`"))
			r.types(t, "kubectl cnmsql fence on demo 2 --wait --yes")
			r.typesAndReads(t, advised(t, "CnmsqlTwoWritableInstances", "`kubectl cnmsql debug snapshot demo`"), "demo-2")
			r.types(t, "kubectl cnmsql fence off demo 2 --wait")
			NewWithT(t).Expect(r.typesSQL(t, "demo-2", readOnly)).To(ConsistOf("1"))
		},
	}
}
