package sim

import "testing"

func TestADeadOrDivergedReplicaDelaysNoFailover(t *testing.T) {
	sets := &Sets{}
	for _, c := range []Config{{}, {Preferred: true, Revoking: true}, {MariaDB: true}} {
		c.Instances, c.SemiSync, c.Background = 4, 1, true
		for _, faults := range replicaFaults(1) {
			p := Plan{Config: c, Seed: 1, Faults: thenThePrimary(faults)}
			if r := Run(p, sets, nil); r.Violation != nil {
				t.Errorf("%s\n%s", r.Violation, p)
			}
		}
	}
}
