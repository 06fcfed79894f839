package sweeps

import (
	"slices"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func TestSweepBrokenOffCopies(t *testing.T) {
	extended(featureBackup).Require(t)
	sweep{
		name: "broken-copies", flavor: api.FlavorMariaDB, instances: 2,
		initial: func(s *api.ClusterSpec) { s.Backup = framework.Archiving(s.Backup.Store) },
		mistakes: slices.Concat(
			brokenOff("recovery", holdRecovery, workerDies),
			brokenOff("clone", holdClone, workerDies, peerDies, operatorDies),
			brokenOff("backup", holdBackup, peerDies, operatorDies, workerDies),
			[]mistake{backupWhoseDonorStaysDown()},
			brokenOff("Restore", holdRestore, peerDies, operatorDies, workerDies),
		),
	}.run(t)
}

func TestSweepBrokenOffChanges(t *testing.T) {
	extended(featureOperations).Require(t)
	sweep{
		name: "broken-changes", flavor: api.FlavorMariaDB, instances: 2, initial: withoutGracePeriod,
		final: func(s *api.ClusterSpec) { s.Env = []corev1.EnvVar{{Name: "KILLED", Value: string(workerDies)}} },
		mistakes: slices.Concat(
			brokenOff("rotation", holdRotation, workerDies, peerDies, operatorDies),
			brokenOff("rollout", holdRollout, operatorDies, peerDies, workerDies),
		),
	}.run(t)
}

// stepVictim is the process that is killed during a step.
type stepVictim string

const (
	workerDies   stepVictim = "worker"
	peerDies     stepVictim = "peer"
	operatorDies stepVictim = "operator"
)

// heldStep is an operation that has been seen in a step, and cannot leave it before release.
type heldStep struct {
	// worker loses its whole container, and peer its server.
	worker, peer framework.Container
	release      func()
	// finishes waits for the operation's result, and checks it.
	finishes func()
}

// brokenOff returns one case for each victim.
func brokenOff(operation string, hold func(*testing.T, *sweepRun, stepVictim) heldStep, victims ...stepVictim) (cases []mistake) {
	for _, victim := range victims {
		var step heldStep
		cases = append(cases, mistake{
			name: operation + " loses its " + string(victim),
			commit: func(t *testing.T, r *sweepRun) {
				switch step = hold(t, r, victim); victim {
				case workerDies:
					breakOffProcess(t, r, step.worker, framework.First)
				case peerDies:
					breakOffProcess(t, r, step.peer, framework.Server)
				case operatorDies:
					breakOffOperator(t, r)
				}
			},
			correct: func(*testing.T, *sweepRun) { step.release(); step.finishes() },
		})
	}
	return cases
}

// The Job's own retries cannot succeed, so the operator must start another.
func backupWhoseDonorStaysDown() mistake {
	var step heldStep
	return mistake{
		name: "backup loses its donor for long",
		commit: func(t *testing.T, r *sweepRun) {
			step = holdBackup(t, r, "donor")
			r.types(t, "kubectl cnmsql fence on demo "+step.peer.Pod+" --yes --wait")
			step.release()
			r.types(t, "kubectl wait mybackup/without-donor --for=jsonpath={.status.retries}=1 --timeout=2m")
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.types(t, "kubectl cnmsql fence off demo "+step.peer.Pod)
			step.finishes()
		},
	}
}

// breakOffProcess fails if the process does not run.
func breakOffProcess(t *testing.T, r *sweepRun, c framework.Container, p framework.Process) {
	t.Helper()
	_, err := r.e.Lab.Signal(t.Context(), c, p, "KILL")
	must(t, err)
}

// breakOffOperator kills the leader and waits for the next. Deleting the Pod avoids the kubelet's growing backoff.
func breakOffOperator(t *testing.T, r *sweepRun) {
	t.Helper()
	leader, err := r.e.OperatorLeader(t.Context())
	must(t, err)
	breakOffProcess(t, r, framework.OperatorContainer(leader), framework.First)
	must(t, r.e.Client.Delete(t.Context(), leader))
	g := NewWithT(t)
	g.Eventually(r.e.OperatorLeader, sweepWithin).WithContext(t.Context()).ShouldNot(BeNil())
	g.Eventually(func() error { return changeDry(t.Context(), r.e, r.cluster) }, sweepWithin, "1s").Should(Succeed())
}
