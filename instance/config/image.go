package config

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// checkDataFlavor refuses a data directory of another flavor, which the server could damage while it fails to start.
func checkDataFlavor(d *flavor.Dialect, dataDir string) error {
	exists := func(name string) bool {
		_, err := os.Stat(filepath.Join(dataDir, name))
		return err == nil
	}
	found := flavor.DialectOfData(exists)
	if found == nil || exists(d.DataMarker) {
		return nil
	}
	return fmt.Errorf("spec.flavor: is %s, but the volume has %s data: use the volume with flavor %s, or replace the "+
		"data with kubectl cnmsql reinit", d.Flavor, found.Name, found.Flavor)
}

// explainMissingServer adds the remedy to the error for an image that lacks the flavor's server.
func explainMissingServer(d *flavor.Dialect, err error) error {
	if !errors.Is(err, exec.ErrNotFound) {
		return err
	}
	return fmt.Errorf("%w: spec.flavor is %s, so use a %s image", err, d.Flavor, d.Name)
}

// ImageServer returns the flavor and version of the server in the image.
func (c *Configurer) ImageServer(ctx context.Context) (flavor.Server, error) {
	c.mu.Lock()
	known := c.server
	c.mu.Unlock()
	if known != nil {
		return *known, nil
	}
	return c.detect(ctx)
}

// program returns the flavor and version of the server in the image. It caches the result.
func (c *Configurer) program(ctx context.Context) (flavor.Server, error) {
	c.mu.Lock()
	known := c.server
	c.mu.Unlock()
	if known != nil {
		return *known, nil
	}
	found, err := c.detect(ctx)
	if err == nil {
		c.mu.Lock()
		c.server = &found
		c.mu.Unlock()
	}
	return found, err
}

// detect runs the server binary to read its flavor and version.
func (c *Configurer) detect(ctx context.Context) (flavor.Server, error) {
	d := c.Dialect.OrDefault()
	exit, lines, err := c.runBinary(ctx, d.Programs.Version...)
	if err != nil {
		return flavor.Server{}, fmt.Errorf("spec.imageName: reading the server version: %w", explainMissingServer(d, err))
	}
	text := strings.Join(lines, " ")
	if exit.Code != 0 {
		return flavor.Server{}, fmt.Errorf("spec.imageName: reading the server version: %s: %s", exit, text)
	}
	server, err := flavor.Detect(text)
	if err == nil {
		err = d.CheckImage(server.Dialect())
	}
	if err != nil {
		return flavor.Server{}, fmt.Errorf("spec.imageName: %w", err)
	}
	return server, nil
}

// runBinary runs the server binary and returns its output. With the arguments used here it opens no port and no data.
func (c *Configurer) runBinary(ctx context.Context, args ...string) (mysqld.Exit, []string, error) {
	var lines []string
	var mu sync.Mutex
	command := c.Mysqld(args...)
	command.Output = func(line string) {
		mu.Lock()
		lines = append(lines, line)
		mu.Unlock()
	}
	p, err := c.Reaper.Start(command)
	if err != nil {
		return mysqld.Exit{}, nil, err
	}
	exit, err := p.Wait(ctx)
	if err != nil {
		return exit, nil, errors.Join(err, p.Kill())
	}
	mu.Lock()
	defer mu.Unlock()
	return exit, lines, nil
}
