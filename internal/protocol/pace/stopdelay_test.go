package pace

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestTheShorterOfSpecAndGracePeriodApplies(t *testing.T) {
	const s, margin = time.Second, GraceMargin
	cluster := &api.Cluster{Spec: api.ClusterSpec{MaxStopDelay: 100, SmartShutdownTimeout: new(int32(30))}}
	for name, c := range map[string]struct {
		grace *time.Duration
		want  StopLimits
	}{
		"unknown": {nil, StopLimits{30 * s, 100*s - margin}},
		"longer":  {new(time.Hour), StopLimits{30 * s, 100*s - margin}},
		"shorter": {new(40*s + margin), StopLimits{20 * s, 40 * s}},
		"zero":    {new(time.Duration), StopLimits{margin / 2, margin}},
	} {
		if got := StopLimitsFor(cluster, c.grace); got != c.want {
			t.Errorf("%s grace period: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestAnUnknownClusterHasTheDefaults(t *testing.T) {
	spec := api.ClusterSpec{MaxStopDelay: api.DefaultMaxStopDelay, SmartShutdownTimeout: new(api.DefaultSmartShutdownTimeout)}
	if got, want := StopLimitsFor(nil, nil), StopLimitsFor(&api.Cluster{Spec: spec}, nil); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
