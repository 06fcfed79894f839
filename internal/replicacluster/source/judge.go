package source

import (
	"slices"
	"strconv"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

const (
	// minRetentionSeconds is the shortest binary log retention that is accepted. The logs must outlast the copy.
	minRetentionSeconds = 3600
	// maxMariaDBPassword is the longest MASTER_PASSWORD, in bytes.
	maxMariaDBPassword = 96

	useDump   = "set spec.replica.seed to dump"
	permanent = "Set the same in its option file or parameter group."
)

type problems = []protocol.SourceProblem

func one(reason protocol.SourceReason, format string, args ...any) problems {
	return problems{problem(reason, format, args...)}
}

// judge returns the problems of a source, the most important one first.
func judge(f facts, want Requirements) problems {
	if want.Import {
		return judgeImport(f, want)
	}
	if other := otherFlavor(f.dialect, want.Server.Dialect()); other != nil {
		return other // the other remedies would be for the wrong flavor
	}
	return slices.Concat(
		versionProblems(f, want),
		seriesProblems(f, want),
		f.privileges.lacking(append(followPrivileges(f.dialect, f.version), seedPrivileges(f, want.Seed)...)),
		binaryLogOff(f.variables),
		gtidsOff(f.dialect, f.variables),
		binaryLogProblems(f),
		cloneProblems(f, want),
		tableNameCase(f.variables, want),
		zoneProblems(f.zone, want),
		settingProblems(f.settings, want),
		dormantEvents(f.dormantEvents, want),
		otherEngines(f.otherEngines),
		serverIDConflict(f.variables, want),
		f.limits.problems(want),
		galeraProblems(f.variables),
		operatorProblems(f),
		clonedOperatorAccounts(f, want),
		hostedProblems(f, want),
	)
}

// judgeAccess checks an access that may not have come from [Access].
func judgeAccess(a protocol.SourceAccess, d *flavor.Dialect) problems {
	if fault := passwordFault(a.Password, d); fault != "" {
		return one(api.ReasonSourceSecretInvalid, "The source's password %s", fault)
	}
	return nil
}

func unknownServer(err error) problems {
	return one(api.ReasonSourceVersion, "The source is not a supported server: %v. Use a MySQL or MariaDB server.", err)
}

func otherFlavor(source, cluster *flavor.Dialect) problems {
	if source == cluster {
		return nil
	}
	return one(api.ReasonSourceVersion, "The source is %s, which a %s Cluster cannot follow. Create the Cluster with spec.flavor %s.",
		source.Name, cluster.Name, source.Flavor)
}

func versionProblems(f facts, want Requirements) problems {
	oldest, own := flavor.Version{Major: 5, Minor: 7}, want.Server.Version
	if f.dialect.IsMariaDB() {
		oldest = flavor.Version{Major: 10, Minor: 3}
	}
	switch {
	case f.version.Compare(oldest) < 0:
		return one(api.ReasonSourceVersion, "The source runs %s %s. Upgrade it to %d.%d or newer first.", f.dialect.Name, f.version, oldest.Major, oldest.Minor)
	case own != flavor.Version{} && f.version.Compare(own) > 0 && !own.ClonesFrom(f.version):
		return one(api.ReasonSourceVersion, "The source runs %s %s, which is newer than the Cluster's %s. Set spec.imageName to an image of %d.%d or newer.",
			f.dialect.Name, f.version, own, f.version.Major, f.version.Minor)
	}
	return nil
}

func cloneProblems(f facts, want Requirements) problems {
	own := want.Server.Version
	known := own != flavor.Version{}
	// Before 8.0.37, the clone plugin accepts no other patch release.
	samePatch := !f.dialect.IsMariaDB() && (!own.AtLeast(8, 0, 37) || !f.version.AtLeast(8, 0, 37))
	switch {
	case want.Seed != api.SeedClone:
	case f.dialect.IsMariaDB() && !managed(f.variables):
		return one(api.ReasonSourceVersion, "A %s source can be cloned only if it is a Cluster: %s.", f.dialect.Name, useDump)
	case known && !own.ClonesFrom(f.version) && f.version.Compare(own) > 0: // see versionProblems
	case known && (!own.ClonesFrom(f.version) || samePatch && own != f.version):
		return one(api.ReasonSourceVersion, "%s %s cannot clone the source's %s: %s, or use an image of the source's version.", f.dialect.Name, own, f.version, useDump)
	case !f.dialect.IsMariaDB() && !f.clonePlugin:
		return one(api.ReasonSourceSettings, "The source lacks the clone plugin: %s, or run there: INSTALL PLUGIN clone SONAME 'mysql_clone.so';", useDump)
	}
	return nil
}

func binaryLogOff(v variables) problems {
	if v.on("log_bin") {
		return nil
	}
	return one(api.ReasonSourceSettings, "The source writes no binary log. Set log_bin in its option file and restart it. On a hosted service, enable automated backups.")
}

// gtidsOff lists the steps that remain to enable GTIDs online.
func gtidsOff(d *flavor.Dialect, v variables) problems {
	mode := v["gtid_mode"]
	if d.IsMariaDB() || mode == "ON" {
		return nil
	}
	var steps []string
	if v["enforce_gtid_consistency"] != "ON" {
		steps = append(steps, "SET GLOBAL enforce_gtid_consistency = WARN;", "fix the statements that its error log then warns about;",
			"SET GLOBAL enforce_gtid_consistency = ON;")
	}
	modes := []string{"OFF", "OFF_PERMISSIVE", "ON_PERMISSIVE"}
	for _, next := range modes[max(slices.Index(modes, mode), 0)+1:] {
		steps = append(steps, "SET GLOBAL gtid_mode = "+next+";")
	}
	steps = append(steps, "wait until SHOW STATUS LIKE 'Ongoing_anonymous_transaction_count' shows 0 and its replicas have caught up;", "SET GLOBAL gtid_mode = ON;")
	return one(api.ReasonSourceGTIDsOff, "The source has gtid_mode %s. Enable GTIDs online, finishing each step on it and on its replicas before the next: %s %s",
		mode, strings.Join(steps, " "), permanent)
}

func binaryLogProblems(f facts) (list problems) {
	v := f.variables
	add := func(format string, args ...any) {
		list = append(list, problem(api.ReasonSourceSettings, format, args...))
	}
	if v["binlog_format"] != "ROW" {
		add("The source has binlog_format %s. Run there, and then reconnect its clients: SET GLOBAL binlog_format = 'ROW'; %s", v["binlog_format"], permanent)
	}
	if f.hasChannel && !v.on("log_replica_updates") && !v.on("log_slave_updates") {
		add("The source is a replica that does not log what it applies. Set %s=ON in its option file and restart it, or use its primary as the source.",
			f.dialect.Options.LogReplicaUpdates)
	}
	if len(f.filters) > 0 {
		add("The source filters its binary log (%s), so the Cluster would miss changes. Remove that from its option file and restart it.", strings.Join(f.filters, ", "))
	}
	seconds, _ := strconv.Atoi(v["binlog_expire_logs_seconds"]) // older servers count whole days
	if seconds > 0 && seconds < minRetentionSeconds && v["binlog_expire_logs_auto_purge"] != "OFF" {
		add("The source keeps binary logs for only %d s, and they must outlast the copy. Run there: SET GLOBAL binlog_expire_logs_seconds = 604800; %s", seconds, permanent)
	}
	return list
}

func tableNameCase(v variables, want Requirements) problems {
	if v.on("lower_case_table_names") == want.LowerCaseTableNames {
		return nil
	}
	value := 1
	if want.LowerCaseTableNames {
		value = 0
	}
	return one(api.ReasonSourceSettings, "The source has lower_case_table_names %s, and the Cluster does not. "+
		`Create the Cluster with spec.mysql.parameters.lower_case_table_names "%d".`, v["lower_case_table_names"], value)
}

func otherEngines(tables []string) problems {
	if len(tables) == 0 {
		return nil
	}
	var statements []string
	for _, table := range tables {
		statements = append(statements, "ALTER TABLE "+table+" ENGINE=InnoDB;")
	}
	remedy := shortlist.Join(statements, maxTables, " ", " There are more; information_schema.TABLES lists them.")
	return one(api.ReasonSourceEngines, "The source has tables that are not InnoDB, and cannot be copied consistently. Run there: %s", remedy)
}

func serverIDConflict(v variables, want Requirements) problems {
	id, _ := strconv.ParseInt(v["server_id"], 10, 64)
	base := int64(want.ServerIDBase)
	conflict := id > base && id <= base+int64(want.Instances)
	if managed(v) {
		// Any other instance of that Cluster can become the source. Its name ends in its ordinal.
		name, _, _ := strings.Cut(v["report_host"], ".")
		ordinal, err := strconv.ParseInt(name[strings.LastIndex(name, "-")+1:], 10, 32)
		conflict = conflict || err == nil && id-ordinal == base
	}
	switch {
	case id == 0:
		return one(api.ReasonSourceServerID, "The source has server_id 0, and refuses replicas. Run there: SET GLOBAL server_id = %d; %s", base+1000, permanent)
	case conflict:
		return one(api.ReasonSourceServerID, "The source's server_id %d is in the range of this Cluster's instances. Create the Cluster with spec.replication.serverIDBase %d.",
			id, (id/100+1)*100)
	}
	return nil
}
