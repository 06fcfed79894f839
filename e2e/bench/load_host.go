package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"cnmsql.co/operator/e2e/bench/internal/report"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/steal"
)

// requireRealDisk fails unless the lab's volumes flush to a disk.
func requireRealDisk(ctx context.Context, lab framework.Lab) error {
	mount, err := lab.Exec(ctx, "n1", "grep", " /var/lib/local-path ", "/proc/mounts")
	if err != nil {
		return fmt.Errorf("finding the disk of the lab's volumes: %w", err)
	}
	return checkRealDisk(mount)
}

// checkRealDisk rejects a line of /proc/mounts whose file system does not wait for flushes.
func checkRealDisk(mount string) error {
	if strings.Contains(mount, " tmpfs ") || strings.Contains(mount, "nobarrier") || strings.Contains(mount, "barrier=0") {
		return fmt.Errorf("the lab's volumes do not flush to a disk (%s): run make lab-down, and do not start the lab "+
			"with --in-memory or --volumes", strings.TrimSpace(mount))
	}
	return nil
}

// withSteal adds the host's CPU steal to a measurement.
func withSteal(measure func() (report.Run, error)) (report.Run, error) {
	before, err := steal.Read()
	if err != nil {
		return report.Run{}, err
	}
	r, err := measure()
	after, statErr := steal.Read()
	r.Steal = after.StealSince(before)
	return r, errors.Join(err, statErr)
}

// slowFlushDir is where a container has the library and its switch.
const (
	slowFlushDir     = "/slow-flush"
	slowFlushLibrary = "slow-flush.so"
	slowFlushSwitch  = "on"
	preloadFile      = "ld.so.preload"
)

// slowFlushSource delays every flush by 1 ms while the switch exists, so the same servers measure both disks.
const slowFlushSource = `#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>
static int flush(long call, int fd) {
	int saved = errno;
	if (access("` + slowFlushDir + "/" + slowFlushSwitch + `", F_OK) == 0) usleep(1000);
	errno = saved;
	return syscall(call, fd);
}
int fsync(int fd) { return flush(SYS_fsync, fd); }
int fdatasync(int fd) { return flush(SYS_fdatasync, fd); }
`

// slowFlushLoaded succeeds in a container in which a process has loaded the library. The images' shell is static.
const slowFlushLoaded = "cat /proc/[0-9]*/maps 2>/dev/null | grep -q " + slowFlushLibrary

func compileSlowFlush(ctx context.Context) ([]byte, error) {
	if _, err := exec.LookPath("gcc"); err != nil {
		return nil, fmt.Errorf("install a C compiler (apt-get install gcc libc6-dev), or use -disks %s: %w", realDisk, err)
	}
	dir, err := os.MkdirTemp("", "slow-flush")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	file := filepath.Join(dir, slowFlushLibrary)
	gcc := exec.CommandContext(ctx, "gcc", "-O2", "-shared", "-fPIC", "-o", file, "-xc", "-")
	gcc.Stdin = strings.NewReader(slowFlushSource)
	if out, err := gcc.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("compiling the flush delay, which needs libc6-dev: %w: %s", err, out)
	}
	return os.ReadFile(file)
}

// slowFlush is a directory of the host that the servers' containers mount. A nil one delays nothing.
type slowFlush struct{ dir string }

func installSlowFlush(parent string, library []byte) (*slowFlush, error) {
	dir, err := os.MkdirTemp(parent, "slow-flush")
	if err != nil {
		return nil, fmt.Errorf("installing the flush delay: %w", err)
	}
	err = os.Chmod(dir, 0o755)
	for name, content := range map[string][]byte{slowFlushLibrary: library, preloadFile: []byte(slowFlushDir + "/" + slowFlushLibrary + "\n")} {
		file := filepath.Join(dir, name)
		err = errors.Join(err, os.WriteFile(file, content, 0o600), os.Chmod(file, 0o755))
	}
	return &slowFlush{dir}, err
}

// set switches the delay on or off in every server at once.
func (s *slowFlush) set(on bool) error {
	switch {
	case s == nil:
		return nil
	case on:
		return os.WriteFile(filepath.Join(s.dir, slowFlushSwitch), nil, 0o600)
	}
	return os.RemoveAll(filepath.Join(s.dir, slowFlushSwitch))
}

// volumes load the library through /etc/ld.so.preload. LD_PRELOAD in spec.env would also reach the backup Jobs, which
// lack the volume.
func (s *slowFlush) volumes() (volumes []corev1.Volume, mounts []corev1.VolumeMount) {
	if s == nil {
		return nil, nil
	}
	add := func(name, source string, kind corev1.HostPathType, target string) {
		path := &corev1.HostPathVolumeSource{Path: source, Type: &kind}
		volumes = append(volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{HostPath: path}})
		mounts = append(mounts, corev1.VolumeMount{Name: name, MountPath: target, ReadOnly: true})
	}
	add("slow-flush", s.dir, corev1.HostPathDirectory, slowFlushDir)
	add("preload", filepath.Join(s.dir, preloadFile), corev1.HostPathFile, "/etc/"+preloadFile)
	return volumes, mounts
}
