package mycnf

import (
	"reflect"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
)

func renderedWith(t *testing.T, change func(*Input)) string {
	t.Helper()
	server, err := flavor.Detect("8.4.3")
	if err != nil {
		t.Fatal(err)
	}
	in := Input{
		Server: server, ServerID: 1, ReportHost: "c-1", Port: 3306, DataDir: "/d", BinlogDir: "/b", SocketPath: "/s", PidFile: "/p", TmpDir: "/t",
		SemiSync: SemiSync{TimeoutMillis: 1, WaitForReplicaCount: 1}, Parameters: map[string]string{"wait_timeout": "60"},
	}
	change(&in)
	text, err := Render(in)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestDiffFindsTheOptionsThatDiffer(t *testing.T) {
	set := func(key, value string) func(*Input) { return func(in *Input) { in.Parameters[key] = value } }
	file := func(text string) func(*Input) {
		return func(in *Input) { in.Parameters, in.AdditionalFiles = nil, map[string]string{"a.cnf": text} }
	}
	for name, tc := range map[string]struct {
		change func(*Input)
		want   []Change
	}{
		"nothing":             {func(*Input) {}, nil},
		"another spelling":    {file("# why\nwait-timeout='60' # seconds\n[client]\nport=1"), nil},
		"a value":             {set("wait_timeout", "61"), []Change{{Names: []string{"wait_timeout"}, Value: "61"}}},
		"a removed option":    {file(""), []Change{{Names: []string{"wait_timeout"}, Removed: true}}},
		"a later line":        {file("wait_timeout=60\nwait_timeout=5"), []Change{{Names: []string{"wait_timeout"}, Value: "5"}}},
		"a default":           {set("skip-name-resolve", "OFF"), []Change{{Names: []string{"skip_name_resolve", "name_resolve"}, Value: "OFF"}}},
		"a loose option":      {set("loose-x", "a b"), []Change{{Names: []string{"loose_x", "x"}, Value: "a b", Loose: true}}},
		"a limit for clients": {set("maximum_sort_buffer_size", "1M"), []Change{{Names: []string{"maximum_sort_buffer_size", "sort_buffer_size"}, Value: "1M", Modified: true}}},
		"a plugin": {
			func(in *Input) { in.Plugins = []string{"auth_socket"} },
			[]Change{{Names: []string{"plugin_load_add", "load_add"}, Value: "auth_socket.so", Managed: true}},
		},
		"a component": {
			func(in *Input) { in.Components = []string{"component_x"} },
			[]Change{{Names: []string{"components"}, Value: "component_x", Managed: true}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := Diff(renderedWith(t, func(*Input) {}), renderedWith(t, tc.change)); !reflect.DeepEqual(got, tc.want) {
				t.Errorf("got %+v, want %+v", got, tc.want)
			}
		})
	}
}

func FuzzDiff(f *testing.F) {
	f.Add("a=1\nloose-b='x'", "a=2\n[client]\nb")
	f.Add("skip-a\n"+managedHeading+"a=1"+componentsComment+"x\n", managedHeading)
	f.Fuzz(func(t *testing.T, a, b string) {
		if same := Diff(a, a); len(same) != 0 {
			t.Fatalf("a file differs from itself: %+v", same)
		}
		there, back := Diff(a, b), Diff(b, a)
		if len(there) != len(back) {
			t.Fatalf("%+v, but back %+v", there, back)
		}
		for i, c := range there {
			if identity(c.Names[0]) != identity(back[i].Names[0]) || c.Managed != back[i].Managed || c.Removed && back[i].Removed {
				t.Fatalf("%+v, but back %+v", c, back[i])
			}
		}
	})
}
