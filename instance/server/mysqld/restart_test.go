package mysqld_test

import (
	"testing"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/protocol"
)

func TestARestartIsNotCountedAsACrash(t *testing.T) {
	s, _ := supervise(t, mysqld.SupervisorOptions{}, "serve")
	before := await(t, s, func(st mysqld.State) bool { return st.Server == protocol.ServerRunning })
	s.Restart(0)
	after := await(t, s, func(st mysqld.State) bool { return st.Server == protocol.ServerRunning && st.Pid != before.Pid })
	if after.Restarts != 0 || after.FailedStarts != 0 {
		t.Errorf("state %+v", after)
	}
}
