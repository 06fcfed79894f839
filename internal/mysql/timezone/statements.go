package timezone

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // Many server images have no zoneinfo.

	"cnmsql.co/operator/internal/mysql/flavor"
)

// ListLoaded is the query whose rows Statements takes.
const ListLoaded = "SELECT Name AS name, Time_zone_id AS id FROM mysql.time_zone_name LIMIT 1000000"

// Tables are those that Statements writes to.
var Tables = []string{"mysql.time_zone", "mysql.time_zone_transition_type", "mysql.time_zone_transition", nameTable}

const nameTable = "mysql.time_zone_name"

// zonesPerBatch keeps each statement far below the smallest max_allowed_packet that a Cluster may have.
const zonesPerBatch = 100

// zone is a row of mysql.time_zone, with all names that have these rules.
type zone struct {
	rules
	id    int
	names []string
}

// Statements adds the zones that the rows of ListLoaded lack. It is empty if there are none, and never changes a zone
// that has a name.
//
// MariaDB's tables are not transactional. So a zone gets its name last, and no session sees part of it. The first
// statements remove what an interrupted load has left.
func Statements(loaded [][]string) ([]string, error) {
	have, lastID := map[string]bool{}, 0
	for _, row := range loaded {
		id, err := strconv.Atoi(row[1])
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", nameTable, err)
		}
		have[strings.ToLower(row[0])], lastID = true, max(lastID, id)
	}
	zones, err := missing(have, lastID)
	if len(zones) == 0 {
		return nil, err
	}
	var statements []string
	for _, table := range Tables {
		if table != nameTable {
			statements = append(statements, fmt.Sprintf("DELETE FROM %s WHERE Time_zone_id > %d", table, lastID))
		}
	}
	for batch := range slices.Chunk(zones, zonesPerBatch) {
		statements = append(statements, inserts(batch)...)
	}
	return statements, nil
}

// missing numbers the zones whose lower-case names are not in have.
func missing(have map[string]bool, lastID int) ([]zone, error) {
	var zones []zone
	for _, name := range names {
		if have[strings.ToLower(name)] {
			continue
		}
		location, err := time.LoadLocation(name)
		if err != nil {
			return nil, fmt.Errorf("reading the time zone %s: %w", name, err)
		}
		r := rulesOf(location)
		i := slices.IndexFunc(zones, func(z zone) bool { return z.equal(r) })
		if i < 0 {
			i, zones = len(zones), append(zones, zone{rules: r, id: lastID + len(zones) + 1})
		}
		zones[i].names = append(zones[i].names, name)
	}
	return zones, nil
}

func inserts(zones []zone) []string {
	var ids, types, transitions, named []string
	for _, z := range zones {
		ids = append(ids, fmt.Sprintf("(%d,'N')", z.id))
		for i, t := range z.types {
			types = append(types, fmt.Sprintf("(%d,%d,%d,%t,%s)", z.id, i, t.offset, t.dst, flavor.Quote(fmt.Sprintf("%.8s", t.abbreviation))))
		}
		for _, t := range z.transitions {
			transitions = append(transitions, fmt.Sprintf("(%d,%d,%d)", z.id, t.at, t.localType))
		}
		for _, name := range z.names {
			named = append(named, fmt.Sprintf("(%s,%d)", flavor.Quote(name), z.id))
		}
	}
	insert := func(into string, rows []string) string {
		return "INSERT INTO " + into + " VALUES " + strings.Join(rows, ",")
	}
	return []string{
		insert("mysql.time_zone (Time_zone_id, Use_leap_seconds)", ids),
		insert("mysql.time_zone_transition_type (Time_zone_id, Transition_type_id, `Offset`, Is_DST, Abbreviation)", types),
		insert("mysql.time_zone_transition (Time_zone_id, Transition_time, Transition_type_id)", transitions),
		insert(nameTable+" (Name, Time_zone_id)", named),
	}
}

// Count selects the number of loaded zones.
const Count = "SELECT COUNT(*) FROM mysql.time_zone_name LIMIT 1"

// Inspect selects the server's default zone, and whether the wanted one is loaded.
func Inspect(wanted string) string {
	return "SELECT @@global.time_zone, " + IsLoaded(wanted) + " LIMIT 1"
}

// GrantLoading lets a quoted account fill one of Tables.
func GrantLoading(table, account string) string {
	return "GRANT SELECT, INSERT, DELETE ON " + table + " TO " + account
}
