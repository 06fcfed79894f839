package subsystem

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestARefusedExecSkipsLaterSubsystemsAndReleasesEarlierOnes(t *testing.T) {
	var released []int
	locking := func(n int) Hooks {
		return Hooks{Save: func(e *Exec) error {
			e.OnFailure(func() { released = append(released, n) })
			return nil
		}}
	}
	refusal := errors.New("busy")
	var e Exec
	err := List{locking(1), {}, locking(2), {Save: func(*Exec) error { return refusal }}, locking(3)}.Save(&e)
	if !errors.Is(err, refusal) || len(released) > 0 {
		t.Fatalf("got %v, with %v released", err, released)
	}
	if e.Failed(); !slices.Equal(released, []int{2, 1}) {
		t.Errorf("released %v", released)
	}
}

func TestTheStateKeepsItsReleasedKeys(t *testing.T) {
	const released = `{"hash":"h","boot":"b","cluster":{},"volumeLock":3,"sockets":{"8080":4},"server":{},"config":{},
		"settings":{},"passwords":{},"reports":{},"lease":{},"watchdog":{},"reasserts":1}`
	decoder := json.NewDecoder(strings.NewReader(released))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&State{}); err != nil {
		t.Error(err)
	}
}
