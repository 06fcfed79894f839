package reload

import (
	"context"
	"database/sql"
	"strconv"
	"strings"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/protocol"
)

func TestAPoolSizeThatTheServerWouldAdjustNeedsARestart(t *testing.T) {
	mib := func(n int) string { return strconv.Itoa(n << 20) }
	chunked := values{"innodb_buffer_pool_chunk_size": mib(128), "innodb_buffer_pool_instances": "2"}
	shrunk := values{poolChunk: mib(32)}
	reserved := values{"innodb_buffer_pool_size_max": mib(4096)}
	for name, c := range map[string]struct {
		running values
		size    int
		online  bool
	}{
		"whole chunks":           {chunked, 2304, true},
		"half a chunk each":      {chunked, 2176, false},
		"too small to divide":    {chunked, 512, false},
		"beyond the Pod's limit": {chunked, 8192, false},
		"still below one chunk":  {shrunk, 96, true},
		"whole default chunks":   {shrunk, 256, true},
		"larger after a restart": {shrunk, 160, false},
		"within the reservation": {reserved, 4001, true},
		"beyond the reservation": {reserved, 4097, false},
	} {
		listed := func(size int) Listing { return Listing{Values: values{poolSize: mib(size), poolChunk: mib(128)}} }
		p := newPlan(facts{was: listed(2048), will: listed(c.size), running: c.running, memoryLimit: 8 << 30})
		if online := len(p.obstacles) == 0 && p.pool == unsigned(mib(c.size)); online != c.online {
			t.Errorf("%s: size %d, obstacles %v", name, p.pool, p.obstacles)
		}
	}
}

func TestAnotherPodRevisionIsAppliedOnlyOnRequest(t *testing.T) {
	withFake(t, func(f *fake) {
		request := api.ResizeRequest{ID: "1", Revision: "v1-larger-config"}
		f.Expect(f.after(func() { f.want("a=2"); f.wanted.Revision = request.Revision })).To(HaveField("Outcome", protocol.ReloadNeedsRestart))
		f.Expect(f.after(func() { f.wanted.Size.Request = request })).To(And(HaveField("Outcome", protocol.ReloadApplied), HaveField("Resize", "1")))
		f.Expect(f.after(func() { f.want("a=3"); f.wanted.Size.Request = api.ResizeRequest{} })).To(HaveField("Outcome", protocol.ReloadApplied))
		// The Pod no longer has the resources that it started with.
		f.Expect(f.after(func() { f.want("a=1"); f.wanted.Revision = "v1-pod-config" })).To(HaveField("Outcome", protocol.ReloadNeedsRestart))
		f.Expect(f.variables).To(HaveKeyWithValue("a", "3"))
	})
}

// poolInUse is a MariaDB server that aborts every shrink of its pool of 512 MiB while inUse is set.
type poolInUse struct {
	*fake
	inUse bool
	size  string
}

func (s *poolInUse) Execute(ctx context.Context, statement string) (err error) {
	if !strings.Contains(statement, poolSize) {
		return s.fake.Execute(ctx, statement)
	}
	s.locked(func() {
		if s.inUse {
			err = &driver.MySQLError{Number: errno.WrongUsage}
		} else {
			s.size = strconv.Itoa(256 << 20)
		}
	})
	return err
}

func (s *poolInUse) ask(_ context.Context, query string, row func([]string, []sql.RawBytes)) error {
	s.locked(func() {
		if query == poolStatus {
			row(nil, []sql.RawBytes{[]byte(poolPages), []byte(s.size)})
		} else {
			row(nil, []sql.RawBytes{[]byte(s.size), []byte("1")})
		}
	})
	return nil
}

func TestAShrinkThatTheServerAbortsIsRetried(t *testing.T) {
	const before, smaller = "a=1\n" + poolSize + "=536870912", "a=2\n" + poolSize + "=268435456"
	for name, c := range map[string]struct {
		then    func(*poolInUse)
		outcome protocol.ReloadOutcome
		running string
		a       string
	}{
		"the transaction ends":   {func(s *poolInUse) { s.inUse = false }, protocol.ReloadApplied, smaller, "2"},
		"the change is reverted": {func(s *poolInUse) { s.want(before) }, protocol.ReloadApplied, before, "1"},
		"it never ends":          {func(*poolInUse) {}, protocol.ReloadNeedsRestart, before, "1"},
	} {
		t.Run(name, func(t *testing.T) {
			withFake(t, func(f *fake) {
				s := &poolInUse{fake: f, inUse: true, size: "536870912"}
				f.locked(func() {
					f.reloader.o.Server, f.reloader.o.Ask, f.wanted.Running = s, s.ask, before
					f.want(smaller)
				})
				time.Sleep(time.Minute)
				f.Expect(f.reloader.Report(f.Wanted()).Outcome).To(Equal(protocol.ReloadPending))
				f.Expect(f.after(func() { f.variables["b"] = "set by a user"; c.then(s) }).Outcome).To(Equal(c.outcome))
				f.Expect(f.Wanted().Running).To(Equal(c.running))
				f.Expect(f.variables).To(And(HaveKeyWithValue("a", c.a), HaveKeyWithValue("b", "set by a user")))
			})
		})
	}
}
