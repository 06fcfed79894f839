package inplace

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/protocol"
)

// pauseWait is how long an exec waits for the role's running step.
const pauseWait = 100 * time.Millisecond

// exec replaces this manager with the uploaded binary, or returns why it cannot now.
func (s *Subsystem) exec(ctx context.Context, hash string) error {
	if _, err := s.steadyCluster(s.Reports.Report()); err != nil {
		return err
	}
	if err := s.BeforeExec(ctx); err != nil {
		return err
	}
	if !s.work.TryLock() {
		return errors.New("a copy or another request is in progress")
	}
	defer s.work.Unlock()
	wait, cancel := context.WithTimeout(ctx, pauseWait)
	defer cancel()
	resume, err := s.Role.Pause(wait)
	if err != nil {
		return err
	}
	defer resume()
	e := &subsystem.Exec{State: subsystem.State{Hash: hash, Boot: s.Boot}}
	defer e.Failed() // a successful exec does not return
	if e.State.Cluster, err = s.steadyCluster(s.Reporter.Fresh(ctx)); err != nil {
		return err
	}
	if err := s.Subsystems.Save(e); err != nil {
		return err
	}
	if err := Dir(s.Paths).Starting(hash); err != nil {
		return err
	}
	return s.Reporter.Freeze(func(reports report.Handover) error {
		e.State.Reports = reports
		if err := s.Subsystems.SaveFrozen(e); err != nil {
			return err
		}
		return s.startSuccessor(e)
	})
}

// steadyCluster returns the Cluster if it and the report allow an exec.
func (s *Subsystem) steadyCluster(r protocol.Report) (*api.Cluster, error) {
	c := s.Cluster()
	if why := protocol.ExecBlocker(c, &r); why != "" {
		return nil, errors.New(why)
	}
	if s.Paused() {
		return nil, errors.New("a volume snapshot is being taken")
	}
	return c, nil
}

// startSuccessor execs, and keeps the files and the child processes that the state names.
func (s *Subsystem) startSuccessor(e *subsystem.Exec) error {
	text, err := json.Marshal(&e.State)
	if err != nil {
		return fmt.Errorf("encoding the handover: %w", err)
	}
	state, err := file.InMemory(string(text))
	if err != nil {
		return err
	}
	defer state.Close()
	next := mysqld.Successor{
		Path: Dir(s.Paths).Binary(), Args: []string{os.Args[0], s.Program.Manage, strconv.Itoa(file.Descriptor(state))},
		Files:      append(slices.Collect(maps.Values(e.State.Sockets)), e.State.VolumeLock, file.Descriptor(state)),
		Children:   []mysqld.Child{e.State.Server.Child},
		Expendable: e.Expendable,
	}
	for _, f := range s.Program.Keep {
		next.Files = append(next.Files, file.Descriptor(f))
	}
	if w := e.State.Watchdog; w != nil {
		next.Files, next.Children = append(next.Files, w.Board), append(next.Children, w.Child)
	}
	return s.Reaper.Exec(next)
}
