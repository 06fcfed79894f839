package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"cnmsql.co/operator/e2e/lab/internal/build"
)

// csiDir holds the volumes and snapshots of the CSI driver, and a link to the driver.
func (l lab) csiDir() string { return l.dir.Path("csi") }

func (l lab) csiDriver() string { return filepath.Join(l.csiDir(), "driver") }

// csiCommand installs the CSI driver, the snapshot controller and their classes. It changes nothing that is current.
func csiCommand(ctx context.Context, l lab, args []string) error {
	fs := flags("csi")
	onlyBuild := fs.Bool("build-only", false, "compile the programs, and install nothing")
	if err := fs.Parse(args); err != nil {
		return err
	}
	if fs.NArg() > 0 {
		return fmt.Errorf("%w: lab csi [--build-only]", errUsage)
	}
	if _, err := l.rootPID(); err != nil && !*onlyBuild {
		return err
	}
	say := reporter()
	built, err := build.CSI(ctx, l.buildOptions(say))
	if err != nil || *onlyBuild {
		return err
	}
	err = errors.Join(os.MkdirAll(l.csiDir(), 0o700), os.RemoveAll(l.csiDriver()), os.Symlink(filepath.Join(built.Driver, "driver"), l.csiDriver()))
	if err != nil {
		return fmt.Errorf("create the driver's directory: %w", err)
	}
	template, err := os.ReadFile(filepath.Join(l.source, "manifests", "csi.yaml"))
	if err != nil {
		return fmt.Errorf("install the CSI driver: %w", err)
	}
	manifest := strings.NewReplacer("@STORE@", l.csiDir(), "@DRIVER@", built.Driver, "@SIDECARS@", built.Sidecars).Replace(string(template))
	for _, step := range [][]string{
		{"apply", "--server-side", "-k", built.CRDs},
		{"wait", "--for=condition=Established", "crd/volumesnapshotclasses.snapshot.storage.k8s.io"},
		{"apply", "--server-side", "-f", "-"},
		{"-n", "lab-csi", "rollout", "status", "--timeout=3m", "deployment/controller"},
		{"-n", "lab-csi", "rollout", "status", "--timeout=3m", "daemonset/node"},
	} {
		argv := append(l.kubectl(), step...)
		c := exec.CommandContext(ctx, argv[0], argv[1:]...)
		c.Stdin = strings.NewReader(manifest)
		if out, err := c.CombinedOutput(); err != nil {
			return fmt.Errorf("install the CSI driver: kubectl %s: %w\n%s", strings.Join(step, " "), err, out)
		}
	}
	say("the CSI driver runs")
	return nil
}

// releaseVolumes starts thawing the CSI driver's volumes, because a process that writes to a frozen one cannot be killed.
// wait returns once their loop devices are detached.
func (l lab) releaseVolumes() (wait func() error) {
	if _, err := os.Stat(l.csiDriver()); err != nil {
		return func() error { return nil }
	}
	var out bytes.Buffer
	c := exec.Command(l.csiDriver(), "release", l.csiDir()) //nolint:noctx // it has a time limit
	c.Stderr = &out
	err := c.Start()
	return func() error {
		if err == nil {
			err = c.Wait()
		}
		if err != nil {
			return fmt.Errorf("release the CSI driver's volumes: %w: %s", err, &out)
		}
		return nil
	}
}
