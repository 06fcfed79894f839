package steal

import "testing"

func TestStealIsAShareOfAllCPUTime(t *testing.T) {
	before, err := parse("cpu  100 0 100 700 0 0 0 100 50 0\ncpu0 1 2 3\n")
	if err != nil {
		t.Fatal(err)
	}
	after, err := parse("cpu  140 0 110 710 0 0 0 140 90 0\n")
	if got := after.StealSince(before); err != nil || got != 0.4 {
		t.Errorf("got %v, %v; want 0.4", got, err)
	}
	if got := before.StealSince(before); got != 0 {
		t.Errorf("without elapsed time: %v", got)
	}
	for _, bad := range []string{"", "cpu 1 2 3", "cpu 1 2 3 4 5 6 7 x"} {
		if _, err := parse(bad); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}
