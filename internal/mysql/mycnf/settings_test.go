package mycnf_test

import (
	"maps"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

func rendered(t *testing.T, change func(*mycnf.Input)) string {
	t.Helper()
	server, err := flavor.Detect("8.0.26")
	if err != nil {
		t.Fatal(err)
	}
	in := mycnf.Input{
		Server: server, InstanceName: "c-1", ServerID: 7, ReportHost: "c-1", Port: 3306,
		DataDir: "/d", BinlogDir: "/b", SocketPath: "/s", PidFile: "/p", TmpDir: "/t",
		SemiSync: mycnf.SemiSync{Enabled: true, TimeoutMillis: 1, WaitForReplicaCount: 1},
	}
	change(&in)
	text, err := mycnf.Render(in)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestEveryValueThatTheOperatorAlwaysSetsIsAccepted(t *testing.T) {
	_, managed, _ := strings.Cut(rendered(t, func(*mycnf.Input) {}), "all is managed")
	// These differ between instances or change at run time, so a user's value would have no effect.
	varying := " offline_mode super_read_only read_only server_id report_host log_bin log_bin_index relay_log relay_log_index plugin_load_add" +
		" rpl_semi_sync_source_enabled rpl_semi_sync_replica_enabled rpl_semi_sync_source_timeout rpl_semi_sync_source_wait_for_replica_count" +
		" socket datadir pid_file tmpdir "
	target, accepted := mycnf.Target{SemiSync: true}, 0
	for line := range strings.Lines(managed) {
		key, value, isOption := strings.Cut(strings.TrimSpace(line), " = ")
		if !isOption {
			continue
		}
		problems := target.Check(map[string]string{key: value})
		if refused := strings.Contains(varying, " "+key+" "); refused != (len(problems) > 0) {
			t.Errorf("%s = %s: %v", key, value, problems)
		} else if !refused {
			accepted++
		}
		if len(target.Check(map[string]string{"disable_" + key: value})) == 0 || len(target.Check(map[string]string{key: value + "0"})) == 0 {
			t.Errorf("%s is accepted with another meaning", key)
		}
	}
	if accepted < 20 {
		t.Errorf("only %d options were tried", accepted)
	}
}

func TestDeclaredExtensionsAreRenderedOnceAndBadNamesNever(t *testing.T) {
	g := NewWithT(t)
	text := rendered(t, func(in *mycnf.Input) {
		in.Plugins = []string{"auth_socket.so", "auth_socket", "mysql_clone", "x.so\nread_only=OFF", "group_replication"}
		in.Components = []string{"file://component_b", "component_a", "component_c'; DO 1"}
	})
	g.Expect(strings.Count(text, "plugin_load_add = auth_socket.so\n")).To(Equal(1))
	g.Expect(strings.Count(text, "plugin_load_add")).To(Equal(4))
	statements := mycnf.InitFile(mycnf.WithArchiving(text, mycnf.Archiving{Enabled: true}))
	g.Expect(statements).To(MatchRegexp(`INSTALL COMPONENT 'file://component_a'.*INSTALL COMPONENT 'file://component_b'`))
	g.Expect(statements).NotTo(ContainSubstring("component_c"))

	copied := rendered(t, func(in *mycnf.Input) {
		in.AdditionalFiles = map[string]string{"a.cnf": "[client]\n" + text}
		in.AdditionalFiles["a.cnf"] = strings.ReplaceAll(in.AdditionalFiles["a.cnf"], "[mysqld]", "[client]")
	})
	g.Expect(mycnf.InitFile(copied)).To(BeEmpty(), "a user's comment declares nothing")
}

func TestUserOptionsAreThoseThatWin(t *testing.T) {
	options := mycnf.UserOptions(rendered(t, func(in *mycnf.Input) {
		in.Parameters = map[string]string{"max-connections": "50", "loose_x": "1", "general_log": "ON", "back_log": "5", "maximum_sort_buffer_size": "1M"}
		in.AdditionalFiles = map[string]string{"a.cnf": "max_connections = '60'\nskip_general_log\n[mysqld-8.4]\nback_log = 6\n[client]\nport = 1"}
	}))
	if want := (map[string]mycnf.Requested{"max_connections": {Value: "60"}, "x": {Value: "1", Loose: true}}); !maps.Equal(options, want) {
		t.Errorf("%v, want %v", options, want)
	}
}

func TestOnlyNumbersAndBooleansAreScalars(t *testing.T) {
	for text, want := range map[string]float64{"on": 1, "FALSE": 0, "0.500000": 0.5, "2M": 2 << 20, "1Gi": 1 << 30, "-1": -1} {
		if got, ok := mycnf.Scalar(text); !ok || got != want {
			t.Errorf("%s is %v, %t", text, got, ok)
		}
	}
	for _, text := range []string{"", "ROW", "nan", "Inf", "1kpassword"} {
		if _, ok := mycnf.Scalar(text); ok {
			t.Errorf("%q is a scalar", text)
		}
	}
}
