package inplace

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// takeoverWait is how long connections queue after an exec while the report is incomplete. The kubelet and the
	// operator wait 3 s.
	takeoverWait = 2500 * time.Millisecond
	takeoverPoll = 5 * time.Millisecond
)

// Inherit reads the state that the manager before the exec has passed on. descriptor is the argument of Program.Manage.
func Inherit(descriptor string) (inherited *subsystem.State, err error) {
	fd, err := strconv.Atoi(descriptor)
	if err == nil {
		state := file.Inherit(fd, "handover")
		defer state.Close()
		err = json.NewDecoder(state).Decode(&inherited)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the handover: %w", err)
	}
	return inherited, nil
}

// AwaitTakeover delays serving a port after an exec, so that no client sees a manager without its role.
func (s *Subsystem) AwaitTakeover(ctx context.Context, port int) {
	if s.Inherited == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, takeoverWait)
	defer cancel()
	s.awaitReport(ctx, func(r protocol.Report) bool {
		return decided(r) && r.MySQL != nil && (port != api.PortProbes || s.Readiness(r) == "")
	})
}

func decided(r protocol.Report) bool { return r.Role.Doing != "" }

// awaitReport returns false if ctx ends first.
func (s *Subsystem) awaitReport(ctx context.Context, want func(protocol.Report) bool) bool {
	for !want(s.Reports.Report()) {
		if !clock.Sleep(ctx, takeoverPoll) {
			return false
		}
	}
	return true
}
