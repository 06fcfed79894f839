package proxy

import "testing"

func TestKillQueryBetweenServersCancelsOnlyAHeldCommand(t *testing.T) {
	for _, held := range []bool{false, true} {
		d := directory{entries: map[uint32]*entry{}}
		id := d.add(func(error) { t.Error("the session was closed") })
		d.arrive(id, "app", 7)
		d.depart(id)
		if held {
			d.hold(id)
		}
		if _, done, refusal := d.kill(killStatement{ID: id, Query: true}, "app"); !done || refusal != nil {
			t.Fatalf("done is %v, refusal %v", done, refusal)
		}
		d.arrive(id, "app", 8)
		if first, second := d.takeInterrupt(id), d.takeInterrupt(id); first != held || second {
			t.Errorf("held is %v: interrupted %v, then %v", held, first, second)
		}
	}
}
