// Command instance is the instance manager. It provisions and runs the server, and gives it its role.
//
//	instance install PATH   copy this program to PATH, and /etc/hosts beside it
//	instance run            be process 1 of an instance's container, and run the manager
//	instance manage [FD]    be the manager, configured by the environment; FD has the handover of an in-place upgrade
//	instance selftest N     check that this binary can take over from a manager with handover format N
//	instance listening      wait until process 1 handles SIGTERM
//	instance watchdog       kill the server if the manager hangs; the manager starts this
//	instance archive        upload the binary log; the manager starts this
//	instance job            take, verify, prune or delete backups, or restore tables, in a Job
//	instance query          answer the plugin's query about the archive
//	instance errant         export errant transactions for the plugin
//	instance store          serve a volume store; --read-only for a recovery source
//	instance sidecar CMD... run a sidecar's command as process 1 of its container
//	instance trial          try the image's server before a rollout, in the trial Pod
//	instance rehearse       create the Cluster's definitions on the image's server before a change of series
//	instance version        print the version
package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"

	"cnmsql.co/operator/cmd/internal/program"
	"cnmsql.co/operator/instance/manager"
	"cnmsql.co/operator/instance/manager/sidecar"
	"cnmsql.co/operator/instance/replication/watchdog"
	"cnmsql.co/operator/internal/pod/hostsfile"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
)

func main() {
	if err := command(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "instance:", err)
		os.Exit(1)
	}
}

func command(args []string, out io.Writer) error {
	switch {
	case len(args) == 2 && args[0] == "install":
		if err := install(args[1]); err != nil {
			return err
		}
		return hostsfile.Copy(hostsfile.Path, filepath.Join(filepath.Dir(args[1]), hostsfile.Name))
	case slices.Equal(args, []string{"run"}), slices.Equal(args, []string{"run", protocol.FlagImport}):
		return run()
	case len(args) > 0 && args[0] == manager.CommandManage:
		return manage(args[1:])
	case len(args) == 2 && args[0] == manager.CommandSelfTest:
		return selfTest(args[1], out)
	case slices.Equal(args, []string{"listening"}):
		awaitListening("/proc/1/status")
		return nil
	case slices.Equal(args, []string{"watchdog"}):
		board, err := watchdog.OpenBoard(os.NewFile(3, "board"))
		if err != nil {
			return err
		}
		debug.FreeOSMemory() // it allocates too little to ever collect what its start left
		return watchdog.Run(board, os.Stderr)
	case len(args) > 1 && args[0] == "sidecar":
		os.Exit(sidecar.Run(args[1:], sidecar.PodTimes, sidecar.Notify(), os.Stderr))
	case slices.Equal(args, []string{"trial"}):
		return task(tryImage).run(out)
	case slices.Equal(args, []string{rehearsal.Command}):
		return rehearse(out).run(out)
	case slices.Equal(args, []string{"version"}):
		_, err := fmt.Fprintln(out, program.Version())
		return err
	}
	if t := backupTask(args, out); t != nil {
		return t.run(out)
	}
	return fmt.Errorf("usage: instance install PATH | run | listening | watchdog | archive [--read] | job | query | errant | store [--read-only] | sidecar CMD... | trial | rehearse | version")
}

// install atomically copies this program to path.
func install(path string) (err error) {
	source, err := os.Open("/proc/self/exe")
	if err != nil {
		return fmt.Errorf("opening the program: %w", err)
	}
	defer func() { _ = source.Close() }()
	target, err := os.CreateTemp(filepath.Dir(path), ".instance-*")
	if err != nil {
		return fmt.Errorf("installing to %s: %w", path, err)
	}
	defer func() {
		if err != nil {
			_ = target.Close()
			_ = os.Remove(target.Name())
		}
	}()
	if _, err = io.Copy(target, source); err != nil {
		return fmt.Errorf("installing to %s: %w", path, err)
	}
	if err = target.Chmod(0o755); err != nil {
		return fmt.Errorf("installing to %s: %w", path, err)
	}
	if err = target.Close(); err != nil {
		return fmt.Errorf("installing to %s: %w", path, err)
	}
	if err = os.Rename(target.Name(), path); err != nil {
		return fmt.Errorf("installing to %s: %w", path, err)
	}
	return nil
}
