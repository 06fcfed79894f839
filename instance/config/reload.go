package config

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/config/reload"
)

func reloadRequest(c *api.Cluster) string { return c.Annotations[api.AnnotationReload] }

// ReloadRecord is the path of the file in which the reloader records its state.
func (c *Configurer) ReloadRecord() string { return filepath.Join(c.Paths.Run, "reload.json") }

// beginPod records what a new Pod starts with, so that an earlier reload request does not count as a new one.
func (c *Configurer) beginPod(ctx context.Context) error {
	cluster, err := c.AwaitCluster(ctx)
	if err != nil {
		return fmt.Errorf("configuring the server: the Cluster has not been read from the API server yet: %w", err)
	}
	own := cluster.ForInstance(c.Instance)
	if err := c.beginSize(own); err != nil {
		return err
	}
	return reload.Begin(c.ReloadRecord(), own.Revision(), reloadRequest(cluster))
}

// Files gives the reloader access to my.cnf.
func (c *Configurer) Files() reload.Files { return optionFiles{c} }

// optionFiles implements reload.Files.
type optionFiles struct{ *Configurer }

func (f optionFiles) Wanted() reload.Wanted {
	_, target := f.evaluate()
	return target
}

// Pair keeps the archiving section, whose variables the purger sets.
func (f optionFiles) Pair(text string) (before, after string, err error) {
	stored, err := os.ReadFile(f.File())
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
	return reload.Program{Reaper: f.Reaper, Command: f.Mysqld, ScratchDir: f.Paths.Run, DataDir: f.Layout().Data}.List(ctx, text)
}

func (f optionFiles) Commit(w reload.Wanted) error {
	if w.Size.MemoryLimit < f.podSize().MemoryLimit {
		dropPageCache(f.Layout().Data)
		dropPageCache(f.Layout().Binlog)
	}
	f.starting.Lock()
	defer f.starting.Unlock()
	if f.Wanted().Start != w.Start {
		return errors.New("mysqld has been restarted")
	}
	if err := f.write(w.Text); err != nil {
		return err
	}
	if err := f.commitSize(w.Size); err != nil {
		return err
	}
	f.setRunning(w.Start, w.Hash)
	return nil
}

func (f optionFiles) Invalidate(w reload.Wanted) { f.setRunning(w.Start, reload.Unknown) }

// setRunning changes the hash of the running my.cnf, unless mysqld has been started again.
func (c *Configurer) setRunning(start int, hash string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.starts == start {
		c.now.Running, c.version = hash, ""
	}
}
