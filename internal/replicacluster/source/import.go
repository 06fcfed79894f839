package source

import (
	"context"
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

// AcceptWrites is the last sentence of a problem with the writes to the source of an import.
const AcceptWrites = "For a copy that leaves later writes behind, set spec.bootstrap.initdb.import.allowWritableSource."

// writeFacts are the ways in which a source with read_only can still change, as far as the account may see them.
type writeFacts struct {
	replicating bool
	group       *protocol.SourceProblem
	preparedXA  int
	// bypassers are accounts and stored programs.
	bypassers []string
}

func (s *session) writeFacts(ctx context.Context, v variables) (w writeFacts, err error) {
	channels, err := s.channels(ctx)
	if err != nil && !denied(err) {
		return w, fmt.Errorf("reading the replica status: %w", err)
	}
	w.replicating = slices.ContainsFunc(channels, func(c channel) bool { return c.receiving || c.backlog })
	if w.group, err = s.groupObstacle(ctx, v); err != nil {
		return w, fmt.Errorf("reading the group's members: %w", err)
	}
	// These two need privileges that an import does not. The copy still notices the writes.
	prepared, _ := s.rows(ctx, "XA RECOVER")
	survey, _ := s.surveyBypass(ctx, v)
	found := new(bypassMemory).judge(survey)
	w.preparedXA, w.bypassers = len(prepared), slices.Concat(found.unlocked, found.programs)
	return w, nil
}

// judgeImport returns the problems of a source that is copied once. Its writes come last, because the other remedies
// may need them.
func judgeImport(f facts, want Requirements) problems {
	if own := want.Server.Dialect(); f.dialect != own {
		return one(api.ReasonSourceVersion, "The source is %s, which a %s Cluster cannot copy. Create the Cluster with spec.flavor %s.",
			f.dialect.Name, own.Name, f.dialect.Flavor)
	}
	return slices.Concat(
		importSeries(f, want),
		f.privileges.lacking(importPrivileges(f, want)),
		tableNameCase(f.variables, want),
		zoneProblems(f.zone, want),
		settingProblems(f.settings, want),
		dormantEvents(f.dormantEvents, want),
		otherEngines(f.otherEngines),
		f.limits.problems(want),
		hostedProblems(f, want),
		operatorProblems(f),
		networkRoot(f, want),
		laterWrites(f, want),
	)
}

// importSeries refuses only a source that is too old. The copy tries the definitions of any other.
func importSeries(f facts, want Requirements) problems {
	own := want.Server.Version
	if tooOld := versionProblems(f, Requirements{}); tooOld != nil || own == (flavor.Version{}) {
		return tooOld
	}
	if versionProblems(f, want) != nil {
		return warn(api.ReasonSourceVersion, "The source runs %s %s, which is newer than the Cluster's %s. "+
			"The import stops before the rows if a definition does not load.", f.dialect.Name, f.version, own)
	}
	if changed := rehearsal.ChangedAnswers(f.version, own); changed != "" && !f.dialect.IsMariaDB() {
		return warn(api.ReasonSourceVersion, "Test the application's queries: %s.", changed)
	}
	return nil
}

// importPrivileges returns those of a dump, and those that show whether a read-only source is a replica.
func importPrivileges(f facts, want Requirements) []string {
	needed := seedPrivileges(f, api.SeedDump)
	if want.AllowWrites {
		return needed
	}
	return append(needed, slices.DeleteFunc(followPrivileges(f.dialect, f.version), func(p string) bool { return p == "REPLICATION SLAVE" })...)
}

// networkRoot warns of the root accounts that applications may use.
func networkRoot(f facts, want Requirements) problems {
	roots := f.hosted.names(hosted.Cluster, func(l login) bool { return l.User == "root" && !l.locked })
	if want.Accounts.NetworkRoot {
		return warnOf(roots, "The password of %s is not copied. To keep it, put it into the Secret of spec.rootPasswordSecret.")
	}
	return warnOf(roots, "The Cluster's root cannot log in over the network, as %s does on the source. If an application uses it, "+
		"create another account, or set spec.enableSuperuserAccess, and spec.rootPasswordSecret to a Secret with the old password.")
}

// laterWrites names what could change the source after the snapshot.
func laterWrites(f facts, want Requirements) problems {
	if want.AllowWrites {
		return warn(api.ReasonSourceWritable, "allowWritableSource is set, so the Cluster will lack whatever the source commits after the snapshot.")
	}
	setting := "super_read_only"
	if f.dialect.IsMariaDB() {
		setting = "read_only"
	}
	switch w := f.writes; {
	case w.replicating:
		return one(api.ReasonSourceNotDemoted, "The source replicates from another server, whose later writes would be left behind. "+
			"Set connectionParameters.host to the primary. %s", AcceptWrites)
	case w.group != nil:
		return one(w.group.Reason, "Writes could be left behind: %s. %s", w.group.Message, AcceptWrites)
	case !f.variables.on("read_only") && f.hosted.provider == hosted.Bitpoke:
		return one(api.ReasonSourceWritable, "The source accepts writes, which would be left behind: %s %s. %s", hosted.Bitpoke, bitpokeRemedy, AcceptWrites)
	case !f.variables.on("read_only"):
		return one(api.ReasonSourceWritable, "The source accepts writes, which would be left behind. Stop the applications, and run there: "+
			"SET GLOBAL %s = ON; %s", setting, AcceptWrites)
	case w.preparedXA > 0:
		return one(api.ReasonSourceWritable, "The source has prepared XA transactions (%d), which would be left behind. "+
			"List them with XA RECOVER, and end each with XA COMMIT or XA ROLLBACK.", w.preparedXA)
	case f.variables.on("super_read_only"):
		return nil
	}
	return warnOf(f.writes.bypassers, "read_only does not stop these accounts and stored programs: %s. Stop whatever writes through them. "+
		"A write restarts the import, and one after the import is left behind.")
}

// milestone names the moment from which the Cluster accepts writes.
func (r Requirements) milestone() string {
	if r.Import {
		return "the import"
	}
	return "the promotion"
}
