package suite

import (
	"testing"

	"cnmsql.co/operator/e2e/internal/labtest"
)

// tier decides when a test runs. See [labtest.Tier].
type tier labtest.Tier

// quick is the tier of a main path through a feature: it runs in make ci.
func quick(f feature) tier { return tier{Feature: f, Quick: true} }

// extended is the tier of every other test: it runs in make slice and make e2e.
func extended(f feature) tier { return tier(labtest.Extended(f)) }

func (r tier) selected() bool { return labtest.Tier(r).Selected() }

func (r tier) require(t *testing.T) {
	t.Helper()
	labtest.Tier(r).Require(t)
}

func (r tier) parallel(t *testing.T) {
	t.Helper()
	labtest.Tier(r).Parallel(t)
}

// of puts a test in the tier.
func (r tier) of(test func(*testing.T)) func(*testing.T) {
	return func(t *testing.T) {
		r.require(t)
		test(t)
	}
}
