package judge

import (
	"errors"
	"testing"
	"time"
)

func atSecond(s float64) time.Time {
	return time.Unix(1000, 0).Add(time.Duration(s * float64(time.Second)))
}

// The operations of these tests take a tenth of a second.
func readAt(s float64, value int64) Operation {
	return Operation{Outcome: Read, Value: value, Call: atSecond(s), Return: atSecond(s + 0.1)}
}

func swapAt(s float64, old, value int64, outcome Outcome) Operation {
	return Operation{Outcome: outcome, Old: old, Value: value, Call: atSecond(s), Return: atSecond(s + 0.1)}
}

func TestRegisterHistories(t *testing.T) {
	four := Window{Partition: atSecond(0), Length: 4 * time.Second}
	other := readAt(2, 0)
	other.Register = 1
	for name, c := range map[string]struct {
		history []Operation
		window  Window
		want    error
	}{
		"reads follow writes":                  {history: []Operation{readAt(0, 0), swapAt(1, 0, 1, Swapped), readAt(2, 1), swapAt(3, 0, 2, Mismatched)}},
		"a read during a write sees the old":   {history: []Operation{swapAt(1, 0, 1, Swapped), readAt(1.05, 0)}},
		"registers are independent":            {history: []Operation{swapAt(1, 0, 1, Swapped), other}},
		"a timeout never takes effect":         {history: []Operation{swapAt(1, 0, 1, Unknown), readAt(2, 0), swapAt(3, 0, 2, Swapped)}},
		"a timeout takes effect much later":    {history: []Operation{swapAt(1, 0, 1, Unknown), readAt(50, 0), readAt(60, 1)}},
		"an unread timeout causes a mismatch":  {history: []Operation{swapAt(5, 0, 3, Unknown), swapAt(1, 0, 1, Unknown), swapAt(2, 0, 2, Mismatched)}},
		"a stale read within the window":       {history: []Operation{swapAt(1, 0, 1, Swapped), readAt(5, 0)}, window: four},
		"a stale read beyond the window":       {[]Operation{swapAt(1, 0, 1, Swapped), readAt(5.2, 0)}, four, ErrStaleRead},
		"later writes do not renew the window": {[]Operation{swapAt(1, 0, 1, Swapped), swapAt(5, 1, 2, Swapped), readAt(6, 0)}, four, ErrStaleRead},
		"a stale read before the partition":    {[]Operation{swapAt(-3, 0, 1, Swapped), readAt(-2, 0)}, four, ErrStaleRead},
		"a stale read without a window":        {[]Operation{swapAt(1, 0, 1, Swapped), readAt(1.2, 0)}, Window{}, ErrNotLinearizable},
		"a success is lost":                    {[]Operation{swapAt(1, 0, 1, Swapped), readAt(2, 0), swapAt(3, 0, 2, Swapped)}, four, ErrNotLinearizable},
		"a value that was read vanishes":       {[]Operation{swapAt(1, 0, 1, Unknown), readAt(2, 1), readAt(3, 0), swapAt(4, 0, 2, Swapped)}, four, ErrNotLinearizable},
		"a value is read before its write":     {[]Operation{readAt(0, 1), swapAt(1, 0, 1, Unknown)}, four, ErrNotLinearizable},
		"an old value that no one wrote":       {[]Operation{swapAt(1, 0, 5, Swapped), readAt(2, 3)}, four, ErrNotLinearizable},
		"a mismatch without a cause":           {[]Operation{swapAt(1, 0, 1, Mismatched), swapAt(2, 0, 2, Unknown)}, four, ErrNotLinearizable},
	} {
		if _, err := Registers(c.history, c.window, time.Minute); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestTheLongestStaleReadIsMeasuredFromTheFirstNewerAnswer(t *testing.T) {
	history := []Operation{swapAt(0.9, 0, 1, Swapped), readAt(2, 1), readAt(3, 0), readAt(58, 0)}
	got, _ := Registers(history, Window{Length: 4 * time.Second}, time.Minute)
	if want := (Reads{Checked: 3, LeftOut: 1, Stale: 2, Longest: 57 * time.Second}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestThousandsOfTimeoutsLeaveAViolationDecidable(t *testing.T) {
	var history []Operation
	value := int64(0)
	for n := range int64(3000) {
		history = append(history, readAt(float64(n), value), swapAt(float64(n)+0.2, value, n+1, Unknown))
		if n%100 == 0 {
			value = n + 1
		}
	}
	if _, err := Registers(history, Window{}, time.Minute); err != nil {
		t.Errorf("a correct history: %v", err)
	}
	if _, err := Registers(append(history, readAt(4000, 1)), Window{}, time.Minute); !errors.Is(err, ErrNotLinearizable) {
		t.Errorf("with a stale read at its end: got %v, want %v", err, ErrNotLinearizable)
	}
}

func TestACheckThatDoesNotFinishIsNoPass(t *testing.T) {
	history := []Operation{readAt(1, 7)}
	for range 60 { // 2^60 orders of concurrent reads precede the impossible one
		history = append(history, readAt(0, 0))
	}
	if _, err := Registers(history, Window{}, time.Millisecond); !errors.Is(err, ErrUndecided) {
		t.Errorf("got %v, want %v", err, ErrUndecided)
	}
}
