package reload

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	driver "github.com/go-sql-driver/mysql"
	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/protocol"
)

// fake is an instance whose option files are lines of name=value, and whose hashes are the files themselves.
type fake struct {
	*WithT
	t        *testing.T
	record   string
	reloader *Reloader
	stop     func()

	mu                sync.Mutex
	wanted            Wanted
	variables         values
	unsettled         bool
	paused            bool
	refusal           string
	listErr           error
	lists, statements int
	// afterAssignment runs after each assignment of a statement. Its error ends the statement.
	afterAssignment func(name string) error
	hangs           bool
}

func withFake(t *testing.T, test func(*fake)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fake{WithT: NewWithT(t), t: t, record: filepath.Join(t.TempDir(), "reload.json"), variables: values{"a": "1", "b": "1", "c": "1"}}
		f.wanted = Wanted{Target: Target{Running: "a=1", Hash: "a=1"}, Text: "a=1", Revision: "v1-pod-config", Request: "old"}
		f.Expect(Begin(f.record, f.wanted.Revision, f.wanted.Request)).To(Succeed())
		f.startManager()
		defer func() { f.stop() }()
		test(f)
	})
}

func (f *fake) startManager() {
	f.reloader = New(Options{
		Files: f, Server: f, Record: f.record, Applied: func([]string) {}, Changed: func() {}, Log: logr.Discard(),
		Settled: func() (settled bool) {
			f.locked(func() { settled = !f.unsettled })
			return settled
		},
		PauseRole: func(context.Context) (func(), error) {
			f.locked(func() { f.paused = true })
			return func() { f.locked(func() { f.paused = false }) }, nil
		},
	})
	ctx, cancel := context.WithCancel(f.t.Context())
	var group sync.WaitGroup
	group.Go(func() { _ = f.reloader.Run(ctx) })
	f.stop = func() { cancel(); group.Wait() }
	synctest.Wait()
}

func (f *fake) locked(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// after makes a change and returns the report an hour later.
func (f *fake) after(change func()) protocol.Reload {
	f.locked(change)
	time.Sleep(time.Hour)
	synctest.Wait()
	return *f.reloader.Report(f.Wanted())
}

func (f *fake) want(text string) { f.wanted.Text, f.wanted.Hash = text, text }

func (f *fake) Wanted() (w Wanted) {
	f.locked(func() { w = f.wanted })
	return w
}

func (f *fake) Pair(text string) (string, string, error)         { return f.Wanted().Running, text, nil }
func (f *fake) Validate(context.Context, string) (string, error) { return f.refusal, nil }
func (f *fake) Invalidate(Wanted)                                { f.locked(func() { f.wanted.Running = Unknown }) }

func (f *fake) Commit(w Wanted) error {
	f.locked(func() { f.wanted.Running, f.wanted.Size.Applied = w.Hash, cmp.Or(w.Size.Request, w.Size.Applied) })
	return nil
}

func (f *fake) List(_ context.Context, text string) (Listing, error) {
	f.lists++
	listed := values{"a": "1", "b": "1", "c": "1"}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		listed[name] = value
	}
	return Listing{Options: map[string]bool{"a": true, "b": true, "c": true, poolSize: true}, Values: listed}, f.listErr
}

func (f *fake) Settings(context.Context) (mysql.Settings, error) {
	return mysql.Settings{Variables: maps.Clone(f.variables)}, nil
}

func (f *fake) Execute(ctx context.Context, statement string) error {
	if strings.Contains(statement, "not a number") {
		return &driver.MySQLError{Number: 1232}
	}
	f.statements++
	if f.hangs {
		<-ctx.Done()
		return ctx.Err()
	}
	f.Expect(f.paused).To(BeTrue(), "the role takes no step during the statement")
	for part := range strings.SplitSeq(strings.NewReplacer("SET ", "", "GLOBAL ", "", "`", "").Replace(statement), ", ") {
		name, value, _ := strings.Cut(part, " = ")
		f.variables[name] = value
		if f.afterAssignment != nil && value != "1" {
			if err := f.afterAssignment(name); err != nil {
				return err
			}
		}
	}
	return nil
}

func TestAChangeIsAppliedOnceAndCanBeRevertedAndRepeated(t *testing.T) {
	withFake(t, func(f *fake) {
		f.Expect(f.after(func() {})).To(Equal(protocol.Reload{ConfigHash: "a=1", Revision: "v1-pod-config", Outcome: protocol.ReloadApplied, Request: "old"}))
		f.Expect(f.lists + f.statements).To(BeZero())
		for i, value := range []string{"2", "1", "2"} {
			f.Expect(f.after(func() { f.want("a=" + value) }).Outcome).To(Equal(protocol.ReloadApplied))
			f.Expect(f.variables["a"]).To(Equal(value))
			f.Expect(f.statements).To(Equal(i + 1))
		}
	})
}

func TestAChangeWaitsForASettledServer(t *testing.T) {
	withFake(t, func(f *fake) {
		f.Expect(f.after(func() { f.unsettled = true; f.want("a=2") }).Outcome).To(Equal(protocol.ReloadPending))
		f.Expect(f.lists + f.statements).To(BeZero())
		f.Expect(f.after(func() { f.unsettled = false }).Outcome).To(Equal(protocol.ReloadApplied))
	})
}

func TestAChangeThatCannotBeAppliedLeavesTheServerAsItWas(t *testing.T) {
	for name, tc := range map[string]struct {
		problem func(*fake)
		outcome protocol.ReloadOutcome
		static  []string
	}{
		"mysqld rejects the file":    {func(f *fake) { f.refusal = "unknown variable" }, protocol.ReloadFailed, nil},
		"no file can be rendered":    {func(f *fake) { f.wanted.Hash, f.wanted.Invalid = protocol.ConfigInvalid, "managed" }, protocol.ReloadFailed, nil},
		"the Pod changes too":        {func(f *fake) { f.wanted.Revision = "v1-other-config" }, protocol.ReloadNeedsRestart, nil},
		"mysqld cannot list options": {func(f *fake) { f.listErr = errors.New("out of memory") }, protocol.ReloadNeedsRestart, nil},
		"the statement fails halfway": {func(f *fake) {
			f.afterAssignment = func(string) error { return &driver.MySQLError{Number: 1105, Message: "secret"} }
		}, protocol.ReloadNeedsRestart, []string{"a", "b"}},
		"mysqld adjusts a value": {func(f *fake) {
			f.afterAssignment = func(string) error { f.variables["b"] = "3"; return nil }
		}, protocol.ReloadNeedsRestart, []string{"b"}},
		"another variable changes": {func(f *fake) {
			f.afterAssignment = func(string) error { f.variables["c"] = "3"; return nil }
		}, protocol.ReloadNeedsRestart, []string{"c"}},
	} {
		t.Run(name, func(t *testing.T) {
			withFake(t, func(f *fake) {
				r := f.after(func() { f.want("a=2\nb=2"); tc.problem(f) })
				f.Expect(r.Outcome).To(Equal(tc.outcome))
				f.Expect(r.Static).To(Equal(tc.static))
				f.Expect(r.Error).NotTo(Or(BeEmpty(), ContainSubstring("secret")))
				f.Expect(f.variables).To(Equal(values{"a": "1", "b": "1", "c": "1"}))
				f.Expect(f.Wanted().Running).To(Equal("a=1"))
				f.Expect(f.lists).To(BeNumerically("<=", maxAttempts), "it does not retry forever")
			})
		})
	}
}

func TestAStatementThatHangsReleasesTheRoleAndForcesARestart(t *testing.T) {
	withFake(t, func(f *fake) {
		f.locked(func() { f.hangs = true; f.want("a=2") })
		f.reloader.Wake()
		time.Sleep(maxRoleDelay)
		synctest.Wait()
		f.locked(func() {
			f.Expect(f.statements).To(Equal(1))
			f.Expect(f.paused).To(BeFalse())
		})
		f.Expect(f.after(func() {}).Outcome).To(Equal(protocol.ReloadNeedsRestart))
		f.Expect(f.after(func() { f.want("a=1") }).Outcome).To(Equal(protocol.ReloadNeedsRestart), "the statement may have taken effect")
	})
}

func TestUnderManualOnlyANewRequestAppliesAChange(t *testing.T) {
	withFake(t, func(f *fake) {
		pending := func(request string) OmegaMatcher {
			return And(HaveField("Outcome", protocol.ReloadPending), HaveField("Request", request))
		}
		f.Expect(f.after(func() { f.wanted.Manual = true; f.want("a=2") })).To(pending("old"))
		f.Expect(f.after(func() { f.wanted.Request = "new" })).To(And(HaveField("Outcome", protocol.ReloadApplied), HaveField("Request", "new")))
		f.Expect(f.after(func() { f.want("a=3") })).To(pending("new"))

		f.stop()
		f.startManager()
		f.Expect(f.after(func() {})).To(pending("new"))
		f.Expect(f.after(func() { f.wanted.Request = "" })).To(pending(""))
		f.Expect(f.variables["a"]).To(Equal("2"))

		f.stop()
		f.wanted.Request = "while the manager was down"
		f.startManager()
		f.Expect(f.after(func() {}).Outcome).To(Equal(protocol.ReloadApplied))
	})
}

func TestARequestRepeatsAnAttemptThatHasEnded(t *testing.T) {
	withFake(t, func(f *fake) {
		f.Expect(f.after(func() { f.listErr = errors.New("out of memory"); f.want("a=2") }).Outcome).To(Equal(protocol.ReloadNeedsRestart))
		f.Expect(f.after(func() { f.listErr = nil }).Outcome).To(Equal(protocol.ReloadNeedsRestart))
		f.Expect(f.after(func() { f.wanted.Request = "new" }).Outcome).To(Equal(protocol.ReloadApplied))
	})
}
