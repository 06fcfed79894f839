package failover_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestLaterValidCopyOfTheFailoverRecordWins(t *testing.T) {
	type kept struct {
		ago        time.Duration
		generation int64
	}
	none := kept{}
	for _, tc := range []struct {
		name  string
		world *World
		keeps kept
		warns string
	}{
		{"there was none", Healthy(), none, ""},
		{"the status alone", Healthy().LastFailover(time.Hour, 3), kept{time.Hour, 3}, ""},
		{"the annotations alone", Healthy().AnnotateFailover(time.Hour, 3), kept{time.Hour, 3}, ""},
		{"both the same", Healthy().LastFailover(time.Hour, 3).AnnotateFailover(time.Hour, 3), kept{time.Hour, 3}, ""},
		{"the annotations of a later generation", Healthy().LastFailover(time.Minute, 2).AnnotateFailover(time.Hour, 3), kept{time.Hour, 3}, ""},
		{"the status of a later generation", Healthy().LastFailover(time.Hour, 3).AnnotateFailover(time.Minute, 2), kept{time.Hour, 3}, ""},
		{"the annotations of a later instant", Healthy().LastFailover(time.Hour, 3).AnnotateFailover(time.Minute, 3), kept{time.Minute, 3}, ""},
		{"the annotations predate the loss of the status", Healthy().LastFailover(time.Minute, 2).AnnotateFailover(time.Hour, 7), kept{time.Minute, 2}, ""},
		{"a status from a version that recorded no generation", Healthy().LastFailover(time.Hour, 0), kept{time.Hour, 0}, ""},
		{"the annotations have an invalid time", Healthy().LastFailover(time.Hour, 3).AnnotateFailover(time.Minute, 9).Annotate(api.AnnotationLastFailover, "yesterday"), kept{time.Hour, 3}, "dropped the record of the last failover in the annotations"},
		{"the annotations are incomplete", Healthy().LastFailover(time.Hour, 3).AnnotateFailover(time.Minute, 9).RemoveAnnotation(api.AnnotationLastFailoverTarget), kept{time.Hour, 3}, "has no " + api.AnnotationLastFailoverTarget},
		{"the annotations lack the generation", Healthy().AnnotateFailover(time.Minute, 9).RemoveAnnotation(api.AnnotationLastFailoverGeneration), none, "has no " + api.AnnotationLastFailoverGeneration},
		{"the annotations lack the time", Healthy().AnnotateFailover(time.Minute, 9).RemoveAnnotation(api.AnnotationLastFailover), none, "has no " + api.AnnotationLastFailover},
		{"the generation is not a number", Healthy().LastFailover(time.Hour, 3).AnnotateFailover(time.Minute, 9).Annotate(api.AnnotationLastFailoverGeneration, "nine"), kept{time.Hour, 3}, "has an invalid number"},
		{"the target is of another Cluster", Healthy().LastFailover(time.Hour, 3).AnnotateFailover(time.Minute, 9).Annotate(api.AnnotationLastFailoverTarget, "c2-1"), kept{time.Hour, 3}, `names no instance of this Cluster: "c2-1"`},
		{"the status is incomplete", func() *World {
			w := Healthy().LastFailover(time.Minute, 9).AnnotateFailover(time.Hour, 3)
			w.Cluster.Status.LastFailoverTarget = ""
			return w
		}(), kept{time.Hour, 3}, "has no lastFailoverTarget"},
		{"the status is far ahead", Healthy().LastFailover(-6*time.Hour, 9).AnnotateFailover(time.Hour, 3), kept{time.Hour, 3}, "in the status: it is 6h0m0s in the future"},
		{"the status alone, far ahead", Healthy().LastFailover(-6*time.Hour, 3), none, "in the future"},
		{"both are far ahead, after a wrong clock", Healthy().LastFailover(-6*time.Hour, 3).AnnotateFailover(-6*time.Hour, 3), none, "in the future"},
		{"a little ahead", Healthy().LastFailover(-4*time.Minute, 3), kept{-4 * time.Minute, 3}, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := tc.world.Decide()
			var got kept
			if at := d.Status.LastFailoverTimestamp; at != nil {
				got = kept{Now.Sub(at.Time), d.Status.LastFailoverGeneration}
			}
			if got != tc.keeps {
				t.Errorf("kept %+v, want %+v", got, tc.keeps)
			}
			if tc.warns != "" {
				Want(t, d, HasEvent(api.EventHistoryDropped, tc.warns))
			} else if got := Events(d); len(got) > 0 {
				t.Errorf("events %q", got)
			}
			tc.world.Apply(d)
			again := tc.world.Decide()
			if len(again.Events)+len(again.Actions) > 0 || !cmp.Equal(again.Status, tc.world.Cluster.Status) {
				t.Errorf("it does not converge: %q %q\n%s", Events(again), Actions(again), cmp.Diff(tc.world.Cluster.Status, again.Status))
			}
			_, there := tc.world.Cluster.Annotations[api.AnnotationLastFailover]
			if there != (tc.keeps != none) {
				t.Errorf("annotations %v", tc.world.Cluster.Annotations)
			}
		})
	}
}

func TestCopiesOfTheFailoverRecordConvergeInTwoPasses(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := Healthy().Cooldown(10*time.Minute, 0)
		ago := rapid.Int64Range(-7200, 7200)
		if rapid.Bool().Draw(t, "in the status") {
			w.LastFailover(time.Duration(ago.Draw(t, "ago"))*time.Second, rapid.Int64Range(0, 5).Draw(t, "generation"))
			if rapid.Bool().Draw(t, "half") {
				w.Cluster.Status.LastFailoverTarget = ""
			}
		}
		text := rapid.SampledFrom([]string{"", "nonsense", "c1-2", "3", "2030-01-02T03:00:00Z", "2031-01-02T03:00:00Z"})
		for _, key := range []string{api.AnnotationLastFailover, api.AnnotationLastFailoverTarget, api.AnnotationLastFailoverGeneration} {
			if rapid.Bool().Draw(t, key) {
				w.Annotate(key, text.Draw(t, "value of "+key))
			}
		}
		w.Apply(w.Decide())
		d := w.Decide()
		if len(d.Events)+len(d.Actions) > 0 || !cmp.Equal(d.Status, w.Cluster.Status) {
			t.Errorf("it does not converge: %q %q\n%s", Events(d), Actions(d), cmp.Diff(w.Cluster.Status, d.Status))
		}
	})
}

func TestFailoverIsRecordedInBothCopiesOnceTheGenerationChanges(t *testing.T) {
	w := FailingOver()
	if d := w.Decide(); d.Status.LastFailoverTimestamp != nil {
		t.Error("recorded before the promotion is confirmed")
	}
	d := w.RecordPromotion().Decide()
	at := d.Status.LastFailoverTimestamp
	if at == nil || !at.Time.Equal(Now) || d.Status.LastFailoverTarget != "c1-2" || d.Status.LastFailoverGeneration != 4 {
		t.Errorf("status: %v, %s, %d", at, d.Status.LastFailoverTarget, d.Status.LastFailoverGeneration)
	}
	last := d.Actions[len(d.Actions)-1]
	if last.Kind != plan.RecordFailover || *last.Record != (plan.FailoverRecord{At: Now, Target: "c1-2", Generation: 4}) {
		t.Errorf("action %+v", last)
	}
	want := map[string]string{api.AnnotationLastFailover: "2030-01-02T03:04:05Z", api.AnnotationLastFailoverTarget: "c1-2", api.AnnotationLastFailoverGeneration: "4"}
	if got := w.Apply(d).Cluster.Annotations; !cmp.Equal(got, want) {
		t.Errorf("annotations %v", got)
	}
}

func TestPromotionReportsItsCauseAndDuration(t *testing.T) {
	w := FailingOver()
	w.Cluster.Status.PrimaryTransition.Cause = api.CauseFailed
	FailingFor(w, 5*time.Second)
	if d := w.Decide(); d.Promoted != nil {
		t.Errorf("promoted %+v", d.Promoted)
	}
	d := w.RecordPromotion().Decide()
	if d.Promoted == nil || *d.Promoted != (plan.Promotion{Cause: api.CauseFailed, Took: 5 * time.Second}) {
		t.Errorf("promoted %+v", d.Promoted)
	}
	if again := w.Apply(d).Decide(); again.Promoted != nil {
		t.Errorf("reported twice: %+v", again.Promoted)
	}
}

func TestFailoverCompletedWithoutAnOperatorKeepsItsOwnTime(t *testing.T) {
	for _, c := range []struct{ claimed, want time.Duration }{
		{-time.Hour, -time.Hour}, {time.Minute, 0}, {-3 * time.Hour, -2 * time.Hour}, // by a clock that is ahead, or behind
	} {
		w := FailingOver().RecordPromotion()
		FailingFor(w, 2*time.Hour)
		w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(Now.Add(-2 * time.Hour))
		w.Cluster.Status.CurrentPrimaryTimestamp = new(metav1.NewMicroTime(Now.Add(c.claimed)))
		d := w.Decide()
		if at := d.Status.LastFailoverTimestamp; at == nil || !at.Time.Equal(Now.Add(c.want)) {
			t.Errorf("claimed %s: recorded as of %v", c.claimed, at)
		}
		if want := 2*time.Hour + c.want; d.Promoted == nil || d.Promoted.Took != want {
			t.Errorf("claimed %s: promoted %+v, want it to have taken %s", c.claimed, d.Promoted, want)
		}
	}
}

// The Pod of a primary that hangs, or that was on a lost node, is deleted before another is promoted.
func TestFailoverIsRecordedAlthoughThePrimarysPodIsBeingStopped(t *testing.T) {
	w := FailedPrimary()
	w.Inst(1).Pod.Terminating = true
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || !failover.StartsCooldown(tr) {
		t.Errorf("transition %+v", tr)
	}
}

func TestOnlyAutomaticResponsesToAFailureAreRecorded(t *testing.T) {
	for cause, recorded := range map[api.TransitionCause]bool{
		api.CauseAsked: false, api.CauseStopping: false, api.CausePreferred: false, api.CauseUnreachable: true, "": false,
	} {
		w := SwitchingOver().StepDown("1:1-100")
		w.Cluster.Status.PrimaryTransition.Cause = cause
		if d := w.RecordPromotion().Decide(); (d.Status.LastFailoverTimestamp != nil) != recorded {
			t.Errorf("%q: %v", cause, d.Status.LastFailoverTimestamp)
		}
	}
}
