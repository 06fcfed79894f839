package source

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

func wanting(parameters map[string]string, env ...corev1.EnvVar) Requirements {
	c := &api.Cluster{}
	c.Spec.MySQL.Parameters, c.Spec.Env = parameters, env
	want := healthy().want
	want.Settings = settingsOf(c)
	return want
}

func TestDifferentSettingsAreNamed(t *testing.T) {
	type parameters = map[string]string
	for _, tc := range []struct {
		name   string
		source variables
		own    parameters
		want   []mismatch
	}{
		{"a lenient mode", variables{"sql_mode": "NO_ENGINE_SUBSTITUTION"}, parameters{"sql_mode": ""}, []mismatch{{"sql_mode", "NO_ENGINE_SUBSTITUTION", "", false}}},
		{"a mode of 5.7, and another order", variables{"sql_mode": "ANSI_QUOTES,NO_AUTO_CREATE_USER,NO_ZERO_DATE"}, parameters{"sql-mode": "no_zero_date,ansi_quotes"}, nil},
		{"a lower limit on the source", variables{"max_allowed_packet": "4194304", "event_scheduler": "DISABLED"}, nil, nil},
		{"a higher limit", variables{"group_concat_max_len": "2048"}, nil, []mismatch{{"group_concat_max_len", "2048", "1024", false}}},
		{"units and prefixes", variables{"max_allowed_packet": "1073741824", "autocommit": "OFF"}, parameters{"max_allowed_packet": "1G", "skip-autocommit": ""}, nil},
		{"utf8", variables{"character_set_server": "utf8"}, parameters{"character_set_server": "utf8mb3"}, nil},
		{"other stored values", variables{"default_week_format": "3"}, nil, []mismatch{{"default_week_format", "3", "0", true}}},
		{"accepted", variables{"default_week_format": "3"}, parameters{"default_week_format": "0"}, []mismatch{{"default_week_format", "3", "0", false}}},
	} {
		if got := mismatches(tc.source, wanting(tc.own)); !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %+v, want %+v", tc.name, got, tc.want)
		}
	}
}

func TestEachComparedSettingIsAllowedAsAParameter(t *testing.T) {
	for _, kind := range []flavor.Flavor{flavor.MySQL, flavor.MariaDB} {
		server := flavor.Server{Flavor: kind}
		for _, s := range comparedSettings {
			if value := s.standard(server); value != absent {
				if problems := (mycnf.Target{Server: server}).Check(map[string]string{s.name: value}); len(problems) > 0 {
					t.Errorf("%s: %+v", kind, problems)
				}
			}
		}
	}
}

func TestAnotherTimeZoneBlocksUntilOneIsChosen(t *testing.T) {
	tokyo, london, stJohns := offsets{32400, 32400}, offsets{0, 3600}, offsets{-12600, -12600}
	for _, tc := range []struct {
		source             zone
		parameter, tz      string
		blocking, warnings int
	}{
		{source: zone{name: systemZone}},
		{source: zone{name: "UTC"}, parameter: "+00:00"},
		{source: zone{name: "+09:00", offsets: tokyo}, blocking: 1},
		{source: zone{name: "+09:00", offsets: tokyo}, parameter: "+00:00", warnings: 1},
		{source: zone{name: "+09:00", offsets: tokyo}, parameter: "Asia/Tokyo"},
		{source: zone{name: "-03:30", offsets: stJohns}, parameter: "-3:30"},
		{source: zone{name: systemZone, offsets: london}, blocking: 2},
		{source: zone{name: systemZone, offsets: london}, tz: "Europe/London"},
		{source: zone{name: systemZone, offsets: tokyo}, parameter: "+09:00", blocking: 1},
		{source: zone{name: systemZone, offsets: tokyo}, parameter: "+09:00", tz: "UTC", warnings: 1},
		{source: zone{name: systemZone, offsets: tokyo}, tz: "JST-9"},
		{source: zone{name: systemZone, offsets: stJohns}, tz: zone{offsets: stJohns}.asTZ()},
	} {
		parameters := map[string]string{}
		var env []corev1.EnvVar
		if tc.parameter != "" {
			parameters["default_time_zone"] = tc.parameter
		}
		if tc.tz != "" {
			env = append(env, corev1.EnvVar{Name: "TZ", Value: tc.tz})
		}
		got := zoneProblems(tc.source, wanting(parameters, env...))
		if n := len(Blocking(got)); n != tc.blocking || len(got)-n != tc.warnings {
			t.Errorf("%+v: got %+v", tc, got)
		}
	}
}
