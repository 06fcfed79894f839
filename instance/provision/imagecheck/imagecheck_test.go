package imagecheck_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/provision/imagecheck"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/pod/serverconfig"
	"cnmsql.co/operator/internal/protocol"
)

// try does not use the reaper, so the exit status of a program is reliable.
func try(t *testing.T, d *flavor.Dialect, server func(...string) mysqld.Command, request string) protocol.TrialResult {
	t.Helper()
	dir := t.TempDir()
	o := imagecheck.Options{Dialect: d, Mysqld: server, RequestFile: filepath.Join(dir, "request"), ResultFile: filepath.Join(dir, "result")}
	if err := os.WriteFile(o.RequestFile, []byte(request), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := imagecheck.Run(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	var result protocol.TrialResult
	raw, err := os.ReadFile(o.ResultFile)
	if err != nil || json.Unmarshal(raw, &result) != nil || len(raw) > 4096 {
		t.Fatalf("a result of %d bytes: %s, %v", len(raw), raw, err)
	}
	return result
}

func TestAnImageWithoutAUsableServerFails(t *testing.T) {
	script := func(text string) []string { return []string{"sh", "-c", text} }
	for name, tc := range map[string]struct {
		program       []string
		request, want string
	}{
		"no server":         {[]string{"no-such-server"}, "{}", "it has no mysqld"},
		"a broken server":   {script("echo missing library; exit 127"), "{}", "missing library"},
		"endless output":    {script("yes '<' | head -c 100000; exit 1"), "{}", "failed"},
		"another flavor":    {script("echo mysqld Ver 11.8.2-MariaDB for Linux"), "{}", "MariaDB"},
		"a damaged request": {script("exit 0"), "{", "reading the request"},
	} {
		t.Run(name, func(t *testing.T) {
			d, _ := flavor.DialectOf(flavor.MySQL)
			got := try(t, d, func(...string) mysqld.Command { return mysqld.Command{Args: tc.program} }, tc.request)
			if !strings.Contains(got.Error, tc.want) {
				t.Errorf("got %+v, want an error with %q", got, tc.want)
			}
		})
	}
}

func TestRealServerValidatesConfiguration(t *testing.T) {
	root := mysqltest.Root(t)
	server := func(args ...string) mysqld.Command { return mysqltest.MysqldWith(root, args...) }
	for parameter, want := range map[string]string{"max_connections": "", "no_such_variable": "no_such_variable", "server_id": "server_id"} {
		request, _ := json.Marshal(protocol.TrialRequest{Settings: protocol.ServerSettings{Parameters: map[string]string{parameter: "123"}}})
		got := try(t, mysqltest.Dialect(t), server, string(request))
		if _, err := flavor.Detect(got.Version); err != nil || got.Error != "" || (got.ConfigError == "") != (want == "") || !strings.Contains(got.ConfigError, want) {
			t.Errorf("%s: %+v", parameter, got)
		}
	}
}

func TestTheOptionsOfAGroupAreTriedOnlyForAGroup(t *testing.T) {
	mysqltest.OnlyMySQL(t, "Group Replication")
	root := mysqltest.Root(t)
	server := func(args ...string) mysqld.Command { return mysqltest.MysqldWith(root, args...) }
	settings := protocol.ServerSettings{Parameters: map[string]string{"group_replication_member_expel_timeout": "3"}}
	for _, group := range []bool{false, true} {
		request, _ := json.Marshal(protocol.TrialRequest{Settings: settings, Group: group})
		if got := try(t, mysqltest.Dialect(t), server, string(request)); got.Error != "" || (got.ConfigError == "") != group {
			t.Errorf("group %v: %+v", group, got)
		}
	}
}

func TestTheTriedFileHasTheClustersTuningAndComponents(t *testing.T) {
	root, d := mysqltest.Root(t), mysqltest.Dialect(t)
	c, want := &api.Cluster{}, []string{"innodb_io_capacity_max"}
	c.Spec.MySQL.Tuning = api.TuningV2
	if !d.IsMariaDB() {
		c.Spec.MySQL.Components = []string{"component_validate_password"}
		want = append(want, c.Spec.MySQL.Components...)
	}
	var tried []byte
	server := func(args ...string) mysqld.Command {
		if file, is := strings.CutPrefix(args[0], "--defaults-file="); is {
			tried, _ = os.ReadFile(file)
		}
		return mysqltest.MysqldWith(root, args...)
	}
	request, _ := json.Marshal(serverconfig.TrialRequest(c))
	if got := try(t, d, server, string(request)); got.Error != "" || got.ConfigError != "" {
		t.Errorf("got %+v", got)
	}
	for _, name := range want {
		if !strings.Contains(string(tried), name) {
			t.Errorf("the file lacks %s:\n%s", name, tried)
		}
	}
}
