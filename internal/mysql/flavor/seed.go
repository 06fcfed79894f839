package flavor

import "fmt"

// LocalDatabase is an empty schema that marks MySQL's logged statements about root and the internal accounts: they have
// it as their default database. A Cluster's own replicas apply them. A replica cluster skips them, and keeps their GTIDs.
const LocalDatabase = "cnmsql_local"

// ForgetPlugins keeps a copy of a foreign server from loading the plugins that were installed there.
const ForgetPlugins = "DELETE FROM mysql.plugin"

// MarkLocal returns the statements that mark a session's later statements; see LocalDatabase. There are none for a flavor
// whose instances change those accounts themselves, unlogged. Its replicas do not log the GTID of what they skip.
func (a *AccountsSQL) MarkLocal() []string {
	if a.LocalRepair {
		return nil
	}
	return []string{"CREATE DATABASE IF NOT EXISTS " + LocalDatabase, "USE " + LocalDatabase}
}

// SkipLocal returns the statements that make a stopped channel skip what MarkLocal has marked, until the server stops.
func (a *AccountsSQL) SkipLocal(channel string) []string {
	if a.LocalRepair {
		return nil
	}
	return []string{"CHANGE REPLICATION FILTER REPLICATE_IGNORE_DB = (" + LocalDatabase + ") FOR CHANNEL " + Quote(channel)}
}

// CloneInto returns MySQL's statement that clones a donor into a new directory.
func CloneInto(donor Source, dir string, encrypted bool) string {
	ssl := "NO SSL"
	if encrypted {
		ssl = "SSL"
	}
	return fmt.Sprintf("CLONE INSTANCE FROM %s@%s:%d IDENTIFIED BY %s DATA DIRECTORY = %s REQUIRE %s",
		Quote(donor.User), Quote(donor.Host), donor.Port, Quote(donor.Password), Quote(dir), ssl)
}
