package framework

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"cnmsql.co/operator/e2e/lab/dial"
)

// Lab is the Kubernetes cluster on this machine.
type Lab struct {
	// Script is the path of e2e/lab/lab.
	Script string
}

// Up starts the lab with the flags of lab up, or adds the missing nodes to a running lab. progress receives its output.
// Up reports whether it started the lab.
func (l Lab) Up(ctx context.Context, nodes int, progress io.Writer, flags ...string) (started bool, err error) {
	_, down := run(ctx, nil, l.Script, "status")
	args := []string{"up", "--nodes", strconv.Itoa(nodes)}
	if down != nil {
		args = append(args, flags...)
	}
	if err := stream(ctx, nil, progress, progress, l.Script, args...); err != nil {
		return false, fmt.Errorf("starting the lab: %w", err)
	}
	return down != nil, nil
}

// During calls run on the lab. If the lab is not up, During starts it with the flags of lab up and stops it afterwards,
// keeping its logs in a folder after an error.
func (l Lab) During(ctx context.Context, nodes int, logs string, run func() error, flags ...string) (err error) {
	started, err := l.Up(ctx, nodes, os.Stderr, flags...)
	if started {
		defer func() {
			kept := ""
			if err != nil {
				kept = logs
			}
			err = errors.Join(err, l.Down(context.WithoutCancel(ctx), kept))
		}()
	}
	if err != nil {
		return err
	}
	return run()
}

// Down stops the lab. It keeps the lab's logs in the folder logs, unless that is empty.
func (l Lab) Down(ctx context.Context, logs string) error {
	args := []string{"down"}
	if logs != "" {
		args = append(args, "--logs", logs)
	}
	_, err := run(ctx, nil, l.Script, args...)
	return err
}

// Kubeconfig returns the path of a kubeconfig that works on this machine.
func (l Lab) Kubeconfig(ctx context.Context) (string, error) {
	out, err := run(ctx, nil, l.Script, "kubeconfig")
	return strings.TrimSpace(out), err
}

// Load imports image archives into every node.
func (l Lab) Load(ctx context.Context, archives ...string) error {
	_, err := run(ctx, nil, l.Script, append([]string{"load"}, archives...)...)
	return err
}

// Node runs cut, heal, kill or start on a node.
func (l Lab) Node(ctx context.Context, verb, node string) error {
	_, err := run(ctx, nil, l.Script, verb, node)
	return err
}

// CutFrom partitions a node from one side: api or peers. Node "heal" undoes it.
func (l Lab) CutFrom(ctx context.Context, node, side string) error {
	_, err := run(ctx, nil, l.Script, "cut", node, "--from", side)
	return err
}

// Exec runs a command in the namespaces of a node.
func (l Lab) Exec(ctx context.Context, node string, command ...string) (string, error) {
	return run(ctx, nil, l.Script, append([]string{"exec", node}, command...)...)
}

// dial returns a dialer for addresses inside the lab.
func (l Lab) dial() dial.Lab { return dial.Default() }

// root is the checkout that the script belongs to.
func (l Lab) root() string { return filepath.Dir(filepath.Dir(filepath.Dir(l.Script))) }
