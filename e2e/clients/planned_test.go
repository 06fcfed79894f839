package main

import (
	"strings"
	"testing"
	"time"
)

func TestOneDriverIsEnoughToMissATarget(t *testing.T) {
	service := series{pauses: []time.Duration{100, 100, 900}, errors: 9}
	good := series{pauses: []time.Duration{10, 50, 900}}
	for name, c := range map[string]struct {
		other  series
		missed int
	}{
		"all meet both": {good, 0},
		"an error":      {series{pauses: good.pauses, errors: 1}, 1},
		"a long pause":  {series{pauses: []time.Duration{10, 61, 61}}, 1},
	} {
		r := &report{}
		r.comparePauses("switchover", service, []series{good, c.other, good})
		if got := strings.Count(r.String(), "MISSED"); got != c.missed {
			t.Errorf("%s: want %d missed targets in\n%s", name, c.missed, r)
		}
	}
}
