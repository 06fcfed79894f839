package source

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/rehearsal"
)

// seriesProblems returns what a dump into a newer series of MySQL cannot do, or changes for the application.
func seriesProblems(f facts, want Requirements) problems {
	own, from57 := want.Server.Version, f.version.Major == 5 && f.version.Minor == 7
	switch changed := rehearsal.ChangedAnswers(f.version, own); {
	case f.dialect.IsMariaDB() || want.Seed != api.SeedDump || own == flavor.Version{}:
	case from57 && own.AtLeast(8, 1, 0):
		return one(api.ReasonSourceVersion, "The source runs MySQL %s, which supports replicas only up to 8.0, and whose passwords %s does not accept by default. "+
			"Set spec.imageName to an image of 8.0, and upgrade after the promotion.", f.version, own)
	case from57:
		return warn(api.ReasonSourceVersion, "Until the promotion, run only DDL that MySQL 8.0 accepts on the source: quote names such as `rank` and `groups`, "+
			"and use CREATE USER instead of GRANT ... IDENTIFIED BY. Test the application's queries: %s.", changed)
	case changed != "" && f.version.AtLeast(8, 0, 0):
		return warn(api.ReasonSourceVersion, "%s. Test the application's queries before the promotion.", changed)
	}
	return nil
}
