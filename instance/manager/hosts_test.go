package manager

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/replication/watchdog"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

// beWatchdog makes this program the watchdog of a manager.
const beWatchdog = "CNMSQL_TEST_WATCHDOG"

// hostsVariable tells a test process that it sees the host names of the instances.
const hostsVariable = "CNMSQL_TEST_HOSTS"

// Host names exist for this many Clusters, with this many instances each.
const clusters, instances = 100, 3

func namespace(cluster int) string { return fmt.Sprintf("test%d", cluster) }

func address(cluster, instance int) string { return fmt.Sprintf("127.0.%d.%d", cluster, 10+instance) }

// TestMain runs the tests in their own mount and network namespaces if it can. There the instances have host names from
// a private /etc/hosts, and ports that no other process uses.
func TestMain(m *testing.M) {
	if os.Getenv(beWatchdog) != "" {
		board, err := watchdog.OpenBoard(os.NewFile(3, "board"))
		if err == nil {
			err = watchdog.Run(board, os.Stderr)
		}
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	if os.Getenv(beArchiver) != "" {
		os.Exit(archiverMain())
	}
	if os.Getenv(beArchiveReader) != "" {
		os.Exit(archiveReaderMain())
	}
	if os.Getenv(mysqltest.RootVariable) == "" {
		os.Exit(m.Run())
	}
	if os.Getenv(hostsVariable) == "" {
		code := again()
		if code == exitNoNamespaces && os.Getuid() != 0 {
			code = m.Run()
		}
		os.Exit(code)
	}
	if err := errors.Join(mountHosts(), raiseLoopback()); err != nil {
		fmt.Fprintln(os.Stderr, "giving the instances host names and a network:", err)
		os.Exit(exitNoNamespaces)
	}
	os.Exit(m.Run())
}

// exitNoNamespaces is the exit code if the namespaces cannot be set up. Tests exit with 0, 1 or 2.
const exitNoNamespaces = 3

// inNamespaces skips the test unless the instances can reach each other by name.
func inNamespaces(t *testing.T) {
	t.Helper()
	mysqltest.Root(t)
	if os.Getenv(hostsVariable) == "" {
		t.Skip("the instances' host names need root or unprivileged user namespaces")
	}
}

// again runs this program again, in new namespaces.
func again() int {
	c := exec.Command("/proc/self/exe", os.Args[1:]...) //nolint:gosec // this very program
	c.Env = append(os.Environ(), hostsVariable+"=1")
	c.Stdin, c.Stdout, c.Stderr = os.Stdin, os.Stdout, os.Stderr
	c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if os.Getuid() != 0 {
		c.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		c.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}
		c.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}
	}
	if err := c.Run(); err != nil {
		fmt.Fprintln(os.Stderr, "running in namespaces of its own:", err)
		if c.ProcessState == nil {
			return exitNoNamespaces
		}
	}
	return c.ProcessState.ExitCode()
}

// raiseLoopback makes the loopback device of a new network namespace usable.
func raiseLoopback() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	device, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	device.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, device)
}

// assignAddresses gives the loopback device the addresses of a Cluster. Group Replication accepts only an address that
// a device has. The caller must be in the test's own namespaces.
func assignAddresses(cluster int) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	for n := 1; n <= instances; n++ {
		alias, err := unix.NewIfreq(fmt.Sprintf("lo:%d-%d", cluster, n))
		if err != nil {
			return err
		}
		if err := errors.Join(alias.SetInet4Addr(net.ParseIP(address(cluster, n)).To4()), unix.IoctlIfreq(fd, unix.SIOCSIFADDR, alias)); err != nil {
			return err
		}
	}
	return nil
}

func mountHosts() error {
	dir, err := os.MkdirTemp("", "hosts")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }() // the mount keeps the file
	text := "127.0.0.1 localhost\n"
	for c := range clusters {
		for n := range instances {
			text += fmt.Sprintf("%s c-%d.%s.svc\n", address(c+1, n+1), n+1, namespace(c+1))
		}
	}
	path := filepath.Join(dir, "hosts")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil { //nolint:gosec // the server reads it, too
		return err
	}
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
		return err
	}
	return syscall.Mount(path, "/etc/hosts", "", syscall.MS_BIND, "")
}
