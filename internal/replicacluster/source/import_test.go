package source

import (
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

func TestAnImportNeedsAReadOnlySourceAndNoBinaryLog(t *testing.T) {
	account := func(user, plugin string) func(*scene) {
		return func(s *scene) {
			s.hosted.logins = []login{{Account: hosted.Account{User: user, Host: "%"}, plugins: []string{plugin}}}
		}
	}
	for _, tc := range []struct {
		name    string
		change  func(*scene)
		reason  protocol.SourceReason
		warning bool
		remedy  string
	}{
		{name: "MySQL", change: func(*scene) {}},
		{name: "MariaDB", change: (*scene).mariadb},
		{"writable", set("read_only", "OFF"), api.ReasonSourceWritable, false, "super_read_only = ON"},
		{"a copy is enough", func(s *scene) { s.variables["read_only"], s.want.AllowWrites = "OFF", true }, api.ReasonSourceWritable, true, ""},
		{"a replica", func(s *scene) { s.writes.replicating = true }, api.ReasonSourceNotDemoted, false, "primary"},
		{"Galera", func(s *scene) { s.writes.group = galeraObstacle(nil) }, api.ReasonSourceNotDemoted, false, "Galera"},
		{"bitpoke", func(s *scene) { s.hosted.provider = hosted.Bitpoke }, api.ReasonSourceSettings, true, "spec.readOnly"},
		{"prepared XA", func(s *scene) { s.writes.preparedXA = 1 }, api.ReasonSourceWritable, false, "XA COMMIT"},
		{"SUPER", func(s *scene) { s.writes.bypassers = []string{"admin@%"} }, api.ReasonSourceSettings, true, "admin@%"},
		{"newer", func(s *scene) { s.version.Major = 9 }, api.ReasonSourceVersion, true, ""},
		{"5.7", func(s *scene) { s.version = flavor.Version{Major: 5, Minor: 7} }, api.ReasonSourceVersion, true, ""},
		{"5.6", func(s *scene) { s.version = flavor.Version{Major: 5, Minor: 6} }, api.ReasonSourceVersion, false, "5.7"},
		{"other flavor", func(s *scene) { s.want.Server.Flavor = flavor.MariaDB }, api.ReasonSourceVersion, false, "spec.flavor"},
		{"MyISAM", func(s *scene) { s.otherEngines = []string{"a.b"} }, api.ReasonSourceEngines, false, "ALTER TABLE a.b"},
		{"privileges", func(s *scene) { s.grants() }, api.ReasonSourcePrivileges, false, "LOCK TABLES, REPLICATION CLIENT ON"},
		{"native password", account("app", nativePassword), api.ReasonSourceSettings, true, "ALTER USER `app`"},
		{"utf8", func(s *scene) { s.settings = variables{"character_set_server": "utf8"} }, api.ReasonSourceSettings, true, `"utf8mb3"`},
		{"root", account("root", flavor.AuthPlugin), api.ReasonSourceSettings, true, "spec.enableSuperuserAccess"},
	} {
		s := healthy()
		s.want.Import, s.variables = true, variables{"log_bin": "OFF", "gtid_mode": "OFF", "server_id": "0", "read_only": "ON"}
		tc.change(s)
		got := judge(s.facts, s.want)
		if tc.reason == "" && len(got) == 0 {
			continue
		}
		if len(got) != 1 || got[0].Reason != tc.reason || got[0].Warning != tc.warning || !strings.Contains(got[0].Message, tc.remedy) {
			t.Errorf("%s: got %+v, want only %q with %q, as a warning: %t", tc.name, got, tc.reason, tc.remedy, tc.warning)
		}
	}
}
