package source

import (
	"cmp"
	"context"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

// checkTimeout bounds a check. Listing the tables of a large MariaDB server opens each of them.
const checkTimeout = 5 * time.Minute

// Requirements are what a Cluster needs from its source.
type Requirements struct {
	// Server is the Cluster's flavor and version. With a zero Version, versions are not compared.
	Server flavor.Server
	// Seed is how the source will be copied. Empty checks only what following needs.
	Seed api.SeedMethod
	// Import is true if the source is dumped once, and not followed. It must then be read-only, unless AllowWrites is set.
	Import, AllowWrites bool
	// The instances have the server_ids from ServerIDBase+1 to ServerIDBase+Instances.
	ServerIDBase, Instances int32
	// LowerCaseTableNames reports whether the Cluster sets lower_case_table_names.
	LowerCaseTableNames bool
	Accounts            AccountOptions
	// Settings are compared with the source's.
	Settings Settings
}

// RequirementsOf returns the requirements of a Cluster that is yet to get its data. It guesses the version from the name of
// the image; a caller that knows the server replaces Server.
func RequirementsOf(c *api.Cluster) Requirements {
	want := Requirements{
		Server: flavor.Server{Flavor: cmp.Or(flavor.Flavor(c.Spec.Flavor), flavor.MySQL)}, Seed: c.Spec.SeedMethod(),
		ServerIDBase: c.Spec.Replication.ServerIDBase, Instances: max(c.Spec.Instances, 1), Settings: settingsOf(c),
		LowerCaseTableNames: mycnf.Enabled(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles, "lower_case_table_names"),
	}
	want.Accounts = accountOptionsOf(c)
	if c.AwaitsServerImport() {
		want.Seed, want.Import, want.AllowWrites = api.SeedDump, true, c.Spec.Import().AllowWritableSource
	}
	if server, err := flavor.ForImage(c.WantedImage()); err == nil && server.Flavor == want.Server.Flavor {
		want.Server = server
	}
	return want
}

// Check returns every reason why the source cannot be copied and followed, the most important one first, each with its
// remedy. It also returns warnings; see [Blocking]. If it cannot log in, it returns only what it knows without the source.
func Check(ctx context.Context, a protocol.SourceAccess, want Requirements) []protocol.SourceProblem {
	return CheckThrough(ctx, a, want, nil)
}

// CheckThrough is [Check] with connections from dial, unless that is nil. TLS still verifies the source's host name.
func CheckThrough(ctx context.Context, a protocol.SourceAccess, want Requirements, dial Dialer) []protocol.SourceProblem {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	var access problems
	if !want.Import {
		access = judgeAccess(a, want.Server.Dialect())
	}
	f, err := gather(ctx, a, want, dial)
	if err != nil {
		return slices.Insert(access, 0, Problem(a, err))
	}
	return append(access, judge(f, want)...)
}

func gather(ctx context.Context, a protocol.SourceAccess, want Requirements, dial Dialer) (facts, error) {
	db, err := OpenThrough(a, dial)
	if err != nil {
		return facts{}, err
	}
	defer db.Close()
	s, err := connect(ctx, db)
	if err != nil {
		return facts{}, err
	}
	defer s.close()
	f, err := s.facts(ctx)
	if err == nil && want.Import {
		f.writes, err = s.writeFacts(ctx, f.variables)
	}
	return f, err
}
