package mysqld_test

import (
	"context"
	"syscall"
	"testing"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestMariaDBThatHangsOnSIGTERMDuringStartupIsKilled(t *testing.T) {
	dialect, err := flavor.DialectOf(flavor.MariaDB)
	if err != nil {
		t.Fatal(err)
	}
	o := stubborn(t)
	o.Dialect, o.EarlyStopWithin = dialect, time.Millisecond
	ignoresSIGTERM, awaitSignals := make(chan error, 1), o.Ready
	o.Ready = func(ctx context.Context) error {
		ignoresSIGTERM <- awaitSignals(ctx)
		<-ctx.Done()
		return ctx.Err()
	}
	s, _ := supervise(t, o)
	if err := <-ignoresSIGTERM; err != nil {
		t.Fatal(err)
	}

	gracePeriod, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := s.Stop(gracePeriod); err != nil {
		t.Fatal(err)
	}
	if gracePeriod.Err() != nil {
		t.Error("the stop used the whole grace period")
	}
	if st := s.State(); st.Pid != 0 || st.LastSignal != int(syscall.SIGKILL) {
		t.Errorf("the state is %+v, want a killed server", st)
	}
}
