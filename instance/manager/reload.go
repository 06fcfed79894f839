package manager

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/config/reload"
)

func (m *manager) newReloader() *reload.Reloader {
	return reload.New(reload.Options{
		Files: optionFiles{m.configurer}, Server: m.server, Dialect: m.Dialect, Record: m.configurer.reloadRecord(),
		Settled:   func() bool { return m.settledInRole() && m.timeZones.Knows(m.wantedTimeZone()) },
		PauseRole: m.pauseForReload,
		Applied:   func(variables []string) { m.settings.Reloaded(variables) },
		Changed:   func() { m.reporter.Wake() },
		Log:       m.log.WithName("reload"),
	})
}

func (m *manager) settledInRole() bool {
	c, r := m.watcher.Cluster(), m.reporter.Report()
	return c != nil && c.Status.PrimaryTransition == nil && !r.Stopping && r.MySQL.Settled()
}

func reloadRequest(c *api.Cluster) string { return c.Annotations[api.AnnotationReload] }

func (c *configurer) reloadRecord() string { return filepath.Join(c.Paths.Run, "reload.json") }

// beginPod records what a new Pod starts with, so that an earlier reload request does not count as a new one.
func (c *configurer) beginPod(ctx context.Context) error {
	cluster, err := c.known(ctx)
	if err != nil {
		return fmt.Errorf("configuring the server: the Cluster has not been read from the API server yet: %w", err)
	}
	return reload.Begin(c.reloadRecord(), cluster.ForInstance(c.Instance).Revision(), reloadRequest(cluster))
}

// optionFiles implements reload.Files.
type optionFiles struct{ *configurer }

func (f optionFiles) Wanted() reload.Wanted {
	_, target := f.judged()
	return target
}

// Pair keeps the archiving section, whose variables the purger sets.
func (f optionFiles) Pair(text string) (before, after string, err error) {
	stored, err := os.ReadFile(f.file())
	if err != nil {
		return "", "", fmt.Errorf("reading my.cnf: %w", err)
	}
	before = string(stored)
	return before, text + before[len(withoutArchiving(before)):], nil
}

func (f optionFiles) Validate(ctx context.Context, text string) (string, error) {
	return f.try(ctx, text)
}

func (f optionFiles) List(ctx context.Context, text string) (reload.Listing, error) {
	return reload.Program{Reaper: f.reaper, Command: f.Mysqld, ScratchDir: f.Paths.Run, DataDir: f.layout().Data}.List(ctx, text)
}

func (f optionFiles) Commit(w reload.Wanted) error {
	f.starting.Lock()
	defer f.starting.Unlock()
	if f.Wanted().Start != w.Start {
		return errors.New("mysqld has been restarted")
	}
	if err := f.write(w.Text); err != nil {
		return err
	}
	f.setRunning(w.Start, w.Hash)
	return nil
}

func (f optionFiles) Invalidate(w reload.Wanted) { f.setRunning(w.Start, reload.Unknown) }

// setRunning changes the hash of the running my.cnf, unless mysqld has been started again.
func (c *configurer) setRunning(start int, hash string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.starts == start {
		c.now.Running, c.version = hash, ""
	}
}
