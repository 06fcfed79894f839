package generate

import (
	"strings"
	"testing"
)

func TestASeedDeterminesItsCase(t *testing.T) {
	first, again, other := New(1, false).String(), New(1, false).String(), New(2, false).String()
	if first != again || first == other {
		t.Errorf("seed 1:\n%s\nseed 1 again:\n%s\nseed 2:\n%s", first, again, other)
	}
}

func TestShrinkKeepsOnlyWhatFails(t *testing.T) {
	fails := func(c Case) bool { return strings.Contains(c.String(), "DEFAULT 139.6917") }
	var c Case
	for seed := uint64(0); !fails(c); seed++ {
		c = New(seed, false)
	}
	before, small := c.String(), Shrink(c, fails)
	var left []Statement
	for _, s := range small.Statements {
		if s.unit != 0 {
			left = append(left, s)
		}
	}
	if !fails(small) || small.Settings != Plain || len(left) != 1 || left[0].parts[0].number != left[0].parts[len(left[0].parts)-1].number {
		t.Errorf("want one table with one column, got:\n%s", small)
	}
	if c.String() != before {
		t.Error("Shrink changed its argument")
	}
}
