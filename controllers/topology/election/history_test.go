package election_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// recloned gives c1-2 the binary logs of a fresh clone, and c1-3 older ones.
func recloned(w *World) *World {
	w.Inst(2).Report.MySQL.Purged, w.Inst(3).Report.MySQL.Purged = GTIDs("1:1-90"), GTIDs("1:1-10")
	return w
}

// departures are the ways in which the operator chooses a successor for c1-1.
var departures = map[string]func(*World){
	"failover":    func(w *World) { w.Crash(1).ExpireLease() },
	"deleted Pod": func(w *World) { w.Inst(1).Pod.Terminating = true },
	"cordon":      func(w *World) { w.Inst(1).Pod.Cordoned = true },
	"restart":     func(w *World) { w.Annotate(api.AnnotationRestart, "c1-1@"+RestartOrder) },
}

func TestLongerBinaryLogHistoryBreaksATie(t *testing.T) {
	for name, leave := range departures {
		for _, tc := range []struct {
			name   string
			change func(*World)
			want   string
		}{
			{"equal candidates", func(*World) {}, "c1-3"},
			{"the clone is preferred", func(w *World) { w.Prefer("c1-1", "c1-2") }, "c1-2"},
			{"the other replica lags", func(w *World) { w.Holds(3, "1:1-20", "1:21-100").Backlog(3, time.Minute) }, "c1-2"},
		} {
			t.Run(name+"/"+tc.name, func(t *testing.T) {
				w := recloned(Healthy())
				tc.change(w)
				leave(w)
				WantTarget(t, w.Decide(), tc.want)
			})
		}
	}
}

func TestLongerBinaryLogHistoryBreaksATieOnMariaDB(t *testing.T) {
	for _, name := range []string{"failover", "deleted Pod"} {
		t.Run(name, func(t *testing.T) {
			w := MariaDB()
			w.Inst(2).Report.MySQL.Purged, w.Inst(3).Report.MySQL.Purged = Position("0-1-90"), Position("0-2-20")
			departures[name](w)
			WantTarget(t, w.DecideResolved(t), "c1-3")
		})
	}
}

func TestOnlyAServingPrimaryWaitsForTheLongerHistory(t *testing.T) {
	for name, waits := range map[string]bool{"failover": false, "deleted Pod": false, "cordon": true, "restart": true} {
		t.Run(name, func(t *testing.T) {
			w := recloned(Healthy()).Holds(3, "1:1-98", "1:99-100")
			departures[name](w)
			if !waits {
				WantTarget(t, w.Decide(), "c1-2")
				return
			}
			w.Settle()
			WantTarget(t, w.Holds(3, "1:1-100", "").Decide(), "c1-3")
		})
	}
}

func TestSwitchoverDoesNotWaitForALongerHistoryThatIsStuck(t *testing.T) {
	w := recloned(Healthy()).Holds(3, "1:1-98", "1:99-100")
	departures["cordon"](w)
	w.Settle()
	w.Now = w.Now.Add(3 * time.Second)
	WantTarget(t, w.Decide(), "c1-2")
}

func TestPrimaryInNeverPromoteHandsOverToTheLongerHistory(t *testing.T) {
	w := recloned(Healthy())
	w.Cluster.Spec.FailoverPolicy.NeverPromote = []string{"c1-1"}
	WantTarget(t, w.Decide(), "c1-3")
}
