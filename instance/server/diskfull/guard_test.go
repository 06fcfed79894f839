package diskfull

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

const mib = 1 << 20

func TestLimitsOfAVolume(t *testing.T) {
	for name, c := range map[string]struct {
		available, held, owed uint64
		was, full, restorable bool
	}{
		"new":                           {available: 200, restorable: true},
		"nearly full without a reserve": {available: 31},
		"complete":                      {available: 200, held: 16},
		"grown":                         {available: 200, held: 10, restorable: true},
		"almost full":                   {available: 9, held: 16},
		"full":                          {available: 7, held: 16, full: true},
		"released, after a restart":     {available: 23, owed: 16, full: true},
		"too little was freed":          {available: 31, owed: 16, was: true, full: true},
		"enough was freed":              {available: 32, owed: 16, was: true, restorable: true},
	} {
		s := space{available: c.available, reserve: 16, held: c.held, owed: c.owed}
		if s.full(c.was) != c.full || s.restorable() != c.restorable {
			t.Errorf("%s: full %t, restorable %t", name, s.full(c.was), s.restorable())
		}
	}
}

// namespaceVariable is set in the process that rerunInMountNamespace starts.
const namespaceVariable = "CNMSQL_TEST_MOUNT_NAMESPACE"

// rerunInMountNamespace runs the test in a new process that may mount a tmpfs. Without root, that takes a user namespace.
func rerunInMountNamespace(t *testing.T) {
	t.Helper()
	c := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.v", "-test.run=^"+t.Name()+"$") //nolint:gosec // this very program
	c.Env = append(os.Environ(), namespaceVariable+"=1")
	c.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	if os.Getuid() != 0 {
		c.SysProcAttr.Cloneflags = syscall.CLONE_NEWUSER
		c.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}
		c.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}
	}
	out, err := c.CombinedOutput()
	if c.ProcessState == nil {
		t.Skipf("a small file system needs root or unprivileged user namespaces: %v", err)
	}
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Errorf("the test did not pass in its mount namespace: %v\n%s", err, out)
	}
}

func TestTheReserveIsReleasedOnlyWhenClientsCannotUseIt(t *testing.T) {
	if os.Getenv(namespaceVariable) == "" {
		rerunInMountNamespace(t)
		return
	}
	g, root := NewWithT(t), t.TempDir()
	g.Expect(syscall.Mount("tmpfs", root, "tmpfs", 0, "size=20m")).To(Succeed())
	t.Cleanup(func() { _ = syscall.Unmount(root, syscall.MNT_DETACH) })
	v := &Volume{Root: root, Requested: func() uint64 { return 0 }}
	guard, rows := &Guard{Volumes: []*Volume{v}, Lock: &Lock{}}, filepath.Join(root, "rows")
	var now time.Duration
	held := func(server Server) int {
		g.Expect(guard.check(v, server, now)).To(Succeed())
		bytes, _ := readReserve(root)
		return int(bytes)
	}
	g.Expect(held(Stopped)).To(BeZero(), "the volume may be foreign, or needed for a clone")
	for _, server := range []Server{Stopped, ReadOnly, Writable} {
		g.Expect(held(Writable)).To(Equal(mib))
		g.Expect(guard.Full(root)).To(BeFalse())
		g.Expect(os.WriteFile(rows, make([]byte, 20*mib), 0o600)).To(MatchError(syscall.ENOSPC))
		g.Expect(held(Writable)).To(Equal(mib))
		guard.Lock.held.Store(server == Writable)
		g.Expect(held(server)).To(Equal(purgeSpace))
		g.Expect(held(server)).To(Equal(purgeSpace))
		g.Expect(guard.Full(root)).To(BeTrue())
		g.Expect(os.Remove(rows)).To(Succeed())
	}
	g.Expect(held(ReadOnly)).To(Equal(mib))
	g.Expect(guard.Full(root)).To(BeTrue(), "a replica reports space after the primary")
	now += replicaDelay
	held(ReadOnly)
	g.Expect(guard.Full(root)).To(BeFalse())

	// A commit that waits for the disk delays the lock.
	guard.Lock.held.Store(false)
	guard.Lock.requested.Store(true)
	g.Expect(os.WriteFile(rows, make([]byte, 20*mib), 0o600)).To(MatchError(syscall.ENOSPC))
	g.Expect(held(Writable)).To(Equal(mib))
	now += failWithin
	g.Expect(held(Writable)).To(Equal(purgeSpace))

	// Each purge has space, although the server uses up all that is free.
	index := filepath.Join(root, "index")
	purge := func() error {
		return errors.Join(os.WriteFile(index, []byte("binlog.000002"), 0o600), os.Remove(index))
	}
	for range 2 {
		g.Expect(os.WriteFile(rows, make([]byte, 20*mib), 0o600)).To(MatchError(syscall.ENOSPC))
		g.Expect(purge()).To(MatchError(syscall.ENOSPC))
		g.Expect(WithPurgeSpace(root, purge)).To(Succeed())
		g.Expect(Owed(root)).To(BeEquivalentTo(mib - purgeSpace))
	}
}

func TestAReplicaRestartsAfterItHasUsedUpItsReserve(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.Root(t)
	if os.Getenv(namespaceVariable) == "" {
		rerunInMountNamespace(t)
		return
	}
	g, s := NewWithT(t), mysqltest.New(t, "replica", mysqltest.Options{})
	options, err := os.ReadFile(s.Cnf)
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(syscall.Mount("tmpfs", s.Dir, "tmpfs", 0, "size=400m")).To(Succeed())
	t.Cleanup(func() { _ = syscall.Unmount(s.Dir, syscall.MNT_DETACH) })
	g.Expect(os.WriteFile(s.Cnf, options, 0o600)).To(Succeed())
	s.FromTemplate(t)
	v := &Volume{Root: s.Dir, Requested: func() uint64 { return 0 }}
	guard := &Guard{Volumes: []*Volume{v}, Lock: &Lock{}}
	s.Run(t)
	g.Expect(guard.check(v, ReadOnly, 0)).To(Succeed())
	backlog, err := os.Create(filepath.Join(s.Dir, "backlog"))
	g.Expect(err).NotTo(HaveOccurred())
	defer backlog.Close()

	for range 3 {
		for range 2 { // before and after the release
			g.Eventually(func() error { _, err := backlog.Write(make([]byte, mib)); return err }, "1m", "1us").Should(MatchError(syscall.ENOSPC))
			g.Expect(guard.check(v, ReadOnly, 0)).To(Succeed())
		}
		s.Supervisor.Kill()
		g.Expect(s.Supervisor.Stop(t.Context())).To(Succeed())
		g.Expect(guard.check(v, Stopped, 0)).To(Succeed())
		guard.BeforeStart()
		s.Run(t)
		guard.AfterStart()
		held, _ := readReserve(s.Dir)
		g.Expect(held).To(BeNumerically(">", purgeSpace/4), "the bytes that are kept for the next start or purge")
	}
}
