package reload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// instance is a real server whose my.cnf is the usual one with more lines.
type instance struct {
	*mysqltest.Server
	t        *testing.T
	base     string
	wanted   Wanted
	reloader *Reloader
	listings map[string]Listing
}

func startInstance(t *testing.T) *instance {
	t.Helper()
	return startInstanceWith(t, mysqltest.Options{Untuned: true})
}

func startInstanceWith(t *testing.T, o mysqltest.Options) *instance {
	t.Helper()
	i := &instance{Server: mysqltest.Start(t, "a", o), t: t, listings: map[string]Listing{}}
	text, err := os.ReadFile(i.Cnf)
	NewWithT(t).Expect(err).NotTo(HaveOccurred())
	i.base = string(text)
	i.wanted = Wanted{Target: Target{Running: i.base}, Revision: "v1-pod-config", SemiSync: o.Group == nil}
	record := filepath.Join(i.Dir, "reload.json")
	NewWithT(t).Expect(Begin(record, i.wanted.Revision, "")).To(Succeed())
	i.reloader = New(Options{
		Files: i, Server: i.SQL, Ask: i.SQL.Ask, Dialect: mysqltest.Dialect(t), Record: record, Applied: func([]string) {}, Changed: func() {}, Log: logr.Discard(),
		Settled: func() bool { return true }, PauseRole: func(context.Context) (func(), error) { return func() {}, nil },
	})
	return i
}

func (i *instance) Wanted() Wanted                           { return i.wanted }
func (i *instance) Pair(text string) (string, string, error) { return i.wanted.Running, text, nil }
func (i *instance) Invalidate(Wanted)                        { i.wanted.Running = Unknown }

// Validate rejects only what keeps mysqld from listing its options. The manager's tests cover validation.
func (i *instance) Validate(ctx context.Context, text string) (refused string, _ error) {
	if _, err := i.List(ctx, text); err != nil {
		refused = err.Error()
	}
	return refused, nil
}

func (i *instance) Commit(w Wanted) error {
	i.wanted.Running = w.Hash
	return os.WriteFile(i.Cnf, []byte(w.Text), 0o600)
}

func (i *instance) List(ctx context.Context, text string) (Listing, error) {
	if l, known := i.listings[text]; known {
		return l, nil
	}
	l, err := Program{
		Reaper: i.Reaper, ScratchDir: i.Dir, DataDir: i.Layout.Data,
		Command: func(args ...string) mysqld.Command { return mysqltest.MysqldWith(i.Root, args...) },
	}.List(ctx, text)
	if err == nil {
		i.listings[text] = l
	}
	return l, err
}

// with returns the usual my.cnf with more lines.
func (i *instance) with(lines []string) string {
	return strings.Replace(i.base, managedPart, "\n"+strings.Join(lines, "\n")+"\n"+managedPart, 1)
}

func (i *instance) reload(lines ...string) protocol.Reload {
	i.t.Helper()
	i.wanted.Text = i.with(lines)
	i.wanted.Hash = i.wanted.Text
	if _, err := i.reloader.pass(i.t.Context()); err != nil && !errors.Is(err, errRejected) {
		i.t.Fatalf("%v: %v", err, lines)
	}
	r := *i.reloader.Report(i.wanted)
	r.ConfigHash = ""
	return r
}

func (i *instance) globals() values {
	i.t.Helper()
	settings, err := i.SQL.Settings(i.t.Context())
	NewWithT(i.t).Expect(err).NotTo(HaveOccurred())
	return settings.Variables
}

func differences(a, b values) []string {
	var found []string
	for _, name := range slices.Sorted(maps.Keys(b)) {
		if a[name] != b[name] && !matches(volatile, name) {
			found = append(found, fmt.Sprintf("%s: %q, then %q", name, a[name], b[name]))
		}
	}
	return found
}

// expectFresh restarts the server and checks that no variable changes.
func (i *instance) expectFresh() {
	i.t.Helper()
	live := i.globals()
	NewWithT(i.t).Expect(i.Supervisor.Stop(i.t.Context())).To(Succeed())
	i.Run(i.t)
	fresh := i.globals()
	for _, name := range []string{poolChunk, "innodb_adaptive_hash_index_cells"} {
		if !strings.Contains(i.wanted.Running, name) {
			delete(fresh, name) // it follows the pool's size only at startup
		}
	}
	if found := differences(live, fresh); len(found) > 0 {
		i.t.Errorf("a restart changes:\n%s", strings.Join(found, "\n"))
	}
}

func TestAReloadEqualsARestartAndKeepsConnections(t *testing.T) {
	i, g := startInstance(t), NewWithT(t)
	original, pid := i.globals(), i.Supervisor.State().Pid
	connection, err := i.Control(t).Conn(t.Context())
	g.Expect(err).NotTo(HaveOccurred())
	defer connection.Close()

	for static, lines := range map[string][]string{
		"ft_min_word_len":          {"wait_timeout=5", "ft_min_word_len=7"},
		"innodb_io_capacity":       {"innodb_io_capacity=12000"},
		"maximum_join_buffer_size": {"maximum-join-buffer-size=1M"},
		"ansi":                     {"ansi"},
		"slow_query_log_file":      {"wait_timeout=5", "slow_query_log_file=/nonexistent/slow.log"},
	} {
		g.Expect(i.reload(lines...)).To(And(HaveField("Outcome", protocol.ReloadNeedsRestart), HaveField("Static", ContainElement(static))), static)
		g.Expect(differences(original, i.globals())).To(BeEmpty(), static)
	}

	lines := []string{
		"long-query-time=0.5", "slow_query_log", "slow_query_log_file=" + i.Layout.Data + "/s.log", "sort_buffer_size=1M", "max_allowed_packet=5000000",
		"skip-innodb-stats-persistent", "loose-wait-timeout=600", "loose_no_such_option=1", "sql_mode=ANSI",
		`init_connect="SET @a = 'it''s \"ü\" \\\\ # x'"`, "default_time_zone=+02:00", "transaction_isolation=READ-COMMITTED", "max_binlog_size=64M",
		"max_connections=70", "back_log=" + original["back_log"], "open_files_limit=" + original["open_files_limit"],
		"innodb_io_capacity=30000", "innodb_io_capacity_max=40000", "log_output=TABLE,FILE",
	}
	if i.listings[i.base].Values["optimizer_switch"] == original["optimizer_switch"] {
		lines = append(lines, "optimizer_switch=index_merge=off") // MariaDB 10.11 lists only some flags, and is restarted
	}
	g.Expect(i.reload(lines...)).To(HaveField("Error", BeEmpty()))
	g.Expect(i.globals()).To(And(HaveKeyWithValue("max_connections", "70"), HaveKeyWithValue("init_connect", `SET @a = 'it''s "ü" \\ # x'`)))
	g.Expect(i.Supervisor.State().Pid).To(Equal(pid))
	g.Expect(connection.PingContext(t.Context())).To(Succeed())
	i.expectFresh()

	g.Expect(i.reload("innodb_io_capacity_max=40000")).To(HaveField("Error", BeEmpty()))
	i.expectFresh()
}

// otherValues returns a line with another value for each dynamic number or boolean that a user may set.
func (i *instance) otherValues() []string {
	listing, err := i.List(i.t.Context(), i.base)
	NewWithT(i.t).Expect(err).NotTo(HaveOccurred())
	target := mycnf.Target{Server: mysqltest.Flavor(i.t), SemiSync: true}
	running := i.globals()
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(listing.Values)) {
		value := map[string]string{"ON": "OFF", "OFF": "ON", "0": "1000000"}[running[name]]
		if n, err := strconv.ParseFloat(running[name], 64); err == nil && n > 0 {
			value = strconv.FormatFloat(min(2*n, 1<<31-1), 'f', -1, 64)
		}
		probe := statement([]assignment{{variable: name, literal: "DEFAULT"}, invalid})
		_, exists := running[name]
		if !exists || name == syncRelayLog || len(target.Check(values{name: cmp.Or(value, "1")})) > 0 || sqlconn.Errno(i.SQL.Execute(i.t.Context(), probe)) == errno.WrongVariableScope {
			continue
		}
		a := assign(name, listing.Values[name], running[name])
		incomplete := strings.HasPrefix(running[name], a.value+",") // reading it back fails
		if !a.shows(running[name]) && !incomplete && !matches(slices.Concat(automatic, restartOnly), name) {
			i.t.Errorf("%s is listed as %q, but is %q after the start", name, a.value, running[name])
		}
		if value != "" {
			lines = append(lines, name+"="+value)
		}
	}
	return lines
}

// toggle adds to the present lines, or removes from them, as many of some lines as a reload allows.
func (i *instance) toggle(present, some []string) []string {
	if len(some) == 0 {
		return present
	}
	next := slices.DeleteFunc(slices.Concat(present, some), func(line string) bool { return slices.Contains(present, line) && slices.Contains(some, line) })
	r := i.reload(next...)
	if r.Outcome == protocol.ReloadApplied {
		return next
	}
	i.t.Logf("%s and %d more: %s", some[0], len(some)-1, r.Error)
	rest := slices.DeleteFunc(slices.Clone(some), func(line string) bool {
		name, _, _ := strings.Cut(line, "=")
		return slices.Contains(r.Static, name)
	})
	// After some errors, Static has every variable of the statement.
	if len(rest) < len(some) && len(rest) > len(some)/2 {
		return i.toggle(present, rest)
	}
	if len(some) == 1 {
		return present
	}
	return i.toggle(i.toggle(present, some[:len(some)/2]), some[len(some)/2:])
}

// This finds what tables.go lacks. The variables are split into groups, so that one which is set does not hide that
// another determines it.
func TestEveryVariableEqualsThatOfAFreshServer(t *testing.T) {
	mysqltest.Extended(t)
	const groups = 3
	for group := range groups {
		t.Run(strconv.Itoa(group), func(t *testing.T) {
			i := startInstance(t)
			var lines []string
			for n, line := range i.otherValues() {
				if n%groups == group {
					lines = append(lines, line)
				}
			}
			set := i.toggle(nil, lines)
			NewWithT(t).Expect(len(set)).To(BeNumerically(">", len(lines)/2), "many variables are dynamic")
			i.expectFresh()
			left := i.toggle(set, set)
			t.Logf("%d of %d variables were set live; these were not removed live: %v", len(set), len(lines), left)
			i.expectFresh()
		})
	}
}
