package source

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

// choice is what a Cluster's spec says about a setting.
type choice struct {
	value    string
	explicit bool
}

// Settings are a Cluster's choices. The zero value is a Cluster with the defaults.
type Settings struct {
	values [len(comparedSettings)]choice
	zone   choice
	// systemZone is the environment variable TZ.
	systemZone choice
}

func settingsOf(c *api.Cluster) (own Settings) {
	chosen := func(name string) choice {
		value, explicit := mycnf.Value(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles, name)
		return choice{value, explicit}
	}
	for i, s := range comparedSettings {
		own.values[i] = chosen(s.name)
	}
	own.zone = chosen("default_time_zone")
	for _, env := range c.Spec.Env {
		if env.Name == "TZ" {
			own.systemZone = choice{env.Value, true}
		}
	}
	return own
}

// CompareSettings returns the warnings of [Check] about the settings and the time zone, for a Cluster that is seeded.
func CompareSettings(ctx context.Context, db *sql.DB, c *api.Cluster) ([]protocol.SourceProblem, error) {
	want := RequirementsOf(c)
	want.Seed = ""
	if server, err := flavor.Detect(c.Status.ServerVersion); err == nil && server.Flavor == want.Server.Flavor {
		want.Server = server
	}
	s, err := connect(ctx, db)
	if err != nil {
		return nil, err
	}
	defer s.close()
	values, err := s.settings(ctx)
	if err != nil {
		return nil, err
	}
	z, err := s.zone(ctx)
	if err != nil {
		return nil, err
	}
	return slices.Concat(zoneProblems(z, want), settingProblems(values, want)), nil
}

// settings reads the source's values of comparedSettings.
func (s *session) settings(ctx context.Context) (variables, error) {
	names := []string{"tx_isolation"}
	for _, setting := range comparedSettings {
		names = append(names, setting.name)
	}
	v, err := s.variables(ctx, names...)
	if err != nil {
		return nil, err
	}
	v["transaction_isolation"] = cmp.Or(v["transaction_isolation"], v["tx_isolation"])
	if s.dialect.IsMariaDB() {
		v["innodb_snapshot_isolation"] = cmp.Or(v["innodb_snapshot_isolation"], "OFF") // how servers without it behave
	}
	return v, nil
}

// mismatch is a setting whose value on the source the Cluster would not have.
type mismatch struct {
	name, source, cluster string
	blocks                bool
}

func mismatches(source variables, want Requirements) (list []mismatch) {
	otherCharset := false
	for i, s := range comparedSettings {
		theirs, known := source[s.name]
		own, chosen := s.standard(want.Server), want.Settings.values[i]
		if !known || own == absent {
			continue
		}
		if chosen.explicit {
			own = chosen.value
		}
		switch s.name {
		case "sql_mode":
			theirs = acceptedModes(theirs, want.Server)
		case "character_set_server":
			theirs, otherCharset = acceptedCharset(theirs, want.Server), normalized(own) != "utf8mb4"
		case "collation_server":
			theirs = acceptedCharset(theirs, want.Server)
			if otherCharset && !chosen.explicit {
				own = "the default of its character set"
			}
		}
		if !s.satisfies(own, theirs) {
			list = append(list, mismatch{s.name, theirs, own, s.effect == stores && !chosen.explicit && want.Seed != ""})
		}
	}
	return list
}

// acceptedCharset returns a character set or a collation under a name that the target starts with. MySQL 9.7 refuses utf8.
func acceptedCharset(name string, target flavor.Server) string {
	if charset, _, _ := strings.Cut(name, "_"); charset == "utf8" && target.Version.AtLeast(8, 4, 0) {
		return strings.Replace(name, "utf8", "utf8mb3", 1)
	}
	return name
}

func acceptedModes(modes string, target flavor.Server) string {
	if target.Dialect().IsMariaDB() {
		return modes
	}
	return strings.Join(slices.DeleteFunc(strings.Split(modes, ","), func(mode string) bool { return slices.Contains(removedModes, mode) }), ",")
}

func (s setting) satisfies(own, source string) bool {
	a, isNumber := mycnf.Scalar(own)
	b, bothNumbers := mycnf.Scalar(source)
	if s.effect == limits {
		return a >= b // a disabled event scheduler counts as 0
	}
	return isNumber && bothNumbers && a == b || normalized(own) == normalized(source)
}

// normalized ignores case, the order of a list, and the two names of utf8mb3.
func normalized(value string) string {
	words := strings.FieldsFunc(strings.ReplaceAll(strings.ToLower(value), "utf8mb3", "utf8"), func(r rune) bool { return r == ',' || r == ' ' })
	slices.Sort(words)
	return strings.Join(words, ",")
}

// settingProblems names the settings that differ, and the parameters that make them equal.
func settingProblems(source variables, want Requirements) (list problems) {
	all := mismatches(source, want)
	if ours, parameters := describe(all, true); ours != "" {
		list = one(api.ReasonSourceSettings, "With %s, the Cluster would compute other generated values or full-text indexes than the source. "+
			"Add to spec.mysql.parameters: {%s}. To accept a difference, set the parameter to the value that you want.", ours, parameters)
	}
	if ours, parameters := describe(all, false); ours != "" {
		list = append(list, warn(api.ReasonSourceSettings, "Applications can get other results or errors than on the source, because the Cluster has %s. "+
			"To keep the source's behavior, add to spec.mysql.parameters: {%s}.", ours, parameters)...)
	}
	return list
}

func describe(all []mismatch, blocking bool) (ours, parameters string) {
	var own, theirs []string
	for _, m := range all {
		if m.blocks == blocking {
			own, theirs = append(own, fmt.Sprintf("%s %q", m.name, m.cluster)), append(theirs, fmt.Sprintf("%s: %q", m.name, m.source))
		}
	}
	return strings.Join(own, ", "), strings.Join(theirs, ", ")
}
