package recovery

import (
	"slices"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
)

var mysqlReplay, mariadbReplay = flavor.Server{Flavor: flavor.MySQL}.Dialect().Replay(), flavor.Server{Flavor: flavor.MariaDB}.Dialect().Replay()

func rulesOf(f *flavor.Replay, recorded map[string]string, own string) rules {
	return recordedRules(f, recorded).withEngines(recorded, own)
}

func TestInnoDBIsSubstitutedIfEitherClusterWouldDoSo(t *testing.T) {
	const unrecorded = "-"
	for _, c := range []struct {
		flavor            *flavor.Replay
		source, own, want string
	}{
		{mysqlReplay, "MyISAM,MEMORY", "MyISAM", "MyISAM,MEMORY"},
		{mysqlReplay, "MyISAM", "myisam, heap,BLACKHOLE", "MyISAM,MEMORY"},
		{mysqlReplay, "", "CSV", "CSV"},
		{mysqlReplay, unrecorded, "MyISAM,BLACKHOLE", "MyISAM,BLACKHOLE"},
		{mariadbReplay, "InnoDB", "", "InnoDB"},
		{mariadbReplay, "", "InnoDB", "InnoDB"},
		{mariadbReplay, unrecorded, "", ""},
	} {
		var recorded map[string]string
		if c.source != unrecorded {
			recorded = map[string]string{c.flavor.Engines: c.source}
		}
		if got := rulesOf(c.flavor, recorded, c.own).engines; got != c.want {
			t.Errorf("source %q, own %q: got %q, want %q", c.source, c.own, got, c.want)
		}
	}
}

func TestAManifestSetsOnlyTheRecordedVariables(t *testing.T) {
	got := recordedRules(mysqlReplay, map[string]string{"init_file": "/x", "innodb_default_row_format": "compact"}).options()
	if want := append(slices.Clone(mysqlReplay.Permissive), "--loose-innodb-default-row-format=compact"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRulesAreRelaxedOnlyAsFarAsTheErrorRequires(t *testing.T) {
	usual := rulesOf(mysqlReplay, map[string]string{mysqlReplay.Engines: "MyISAM,CSV", "partial_revokes": "OFF"}, "MyISAM,MEMORY")
	for name, c := range map[string]struct {
		stop                    stopped
		engines, partialRevokes string
	}{
		"a disabled engine": {stopped{3161, "Storage engine MEMORY is disabled. Query: CREATE TABLE csv (i int)"}, "MYISAM,CSV", "OFF"},
		"a partial revoke":  {stopped{errno: 1141}, usual.engines, "ON"},
		"a limit of InnoDB": {stopped{errno: 1071}, "MyISAM,CSV", "OFF"},
	} {
		got, retry := usual.relaxed(&c.stop)
		if !retry || got.engines != c.engines || got.settings["partial_revokes"] != c.partialRevokes {
			t.Errorf("%s: retry %t with %q and %v", name, retry, got.engines, got.settings)
		}
	}
	if usual.settings["partial_revokes"] != "OFF" {
		t.Error("the usual rules were changed")
	}
}

func TestRelaxingEndsWhateverTheErrorsAre(t *testing.T) {
	stops := []*stopped{{3161, "engine MEMORY is"}, {3161, "engine MyISAM is"}, {errno: 1141}, {errno: 1071}}
	var explore func(r rules, depth int)
	explore = func(r rules, depth int) {
		if depth > 8 {
			t.Fatalf("still relaxing at %q and %v", r.engines, r.settings)
		}
		for _, stop := range stops {
			if next, retry := r.relaxed(stop); retry {
				explore(next, depth+1)
			}
		}
	}
	explore(rulesOf(mysqlReplay, map[string]string{mysqlReplay.Engines: "MyISAM", "partial_revokes": "OFF"}, "MEMORY,CSV"), 0)
	explore(rulesOf(mariadbReplay, map[string]string{mariadbReplay.Engines: "Aria", "old_mode": ""}, "InnoDB"), 0)
}

func TestOnlyAMissingRowOfACandidateIsTolerated(t *testing.T) {
	candidates := []Table{{"d", "cache"}}
	for stop, want := range map[stopped]bool{
		{1032, "Could not execute Update_rows event on table d.cache; Can't find record in 'cache'"}:   true,
		{1032, "Could not execute Update_rows event on table d.cache2; Can't find record in 'cache2'"}: false,
		{1114, "Could not execute Write_rows event on table d.cache; The table 'cache' is full"}:       false,
	} {
		if _, got := stop.lacksRowOf(candidates); got != want {
			t.Errorf("%+v: got %t", stop, got)
		}
	}
}
