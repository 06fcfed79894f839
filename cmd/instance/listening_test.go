package main

import (
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestHookWaitsUntilManagerHandlesSIGTERM(t *testing.T) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	defer signal.Stop(signals)
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		awaitListening("/proc/self/status")
		if time.Since(began) >= listeningTime {
			t.Error("this process listens")
		}
	})

	deaf := exec.Command("sleep", "60")
	if err := deaf.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = deaf.Process.Kill(); _ = deaf.Wait() }()
	text, err := os.ReadFile("/proc/" + strconv.Itoa(deaf.Process.Pid) + "/status")
	if err != nil {
		t.Fatal(err)
	}
	// Between fork and exec it still has the handlers of this process.
	for until := time.Now().Add(time.Minute); handles(string(text), syscall.SIGTERM) && time.Now().Before(until); time.Sleep(time.Millisecond) {
		if text, err = os.ReadFile("/proc/" + strconv.Itoa(deaf.Process.Pid) + "/status"); err != nil {
			t.Fatal(err)
		}
	}
	if handles(string(text), syscall.SIGTERM) {
		t.Error("sleep has no handler")
	}
}
