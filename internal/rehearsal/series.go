package rehearsal

import "cnmsql.co/operator/internal/mysql/flavor"

// ChangedAnswers says how a newer series of MySQL is known to answer differently with the same data. No rehearsal finds
// that, because it depends on the application's statements. It returns "" if nothing is known.
func ChangedAnswers(from, to flavor.Version) string {
	const classicHashes = " has MD5(), SHA() and SHA1() only with component_classic_hashing in spec.mysql.components"
	switch {
	case !from.AtLeast(8, 0, 0) && to.AtLeast(8, 0, 0):
		return "MySQL " + to.String() + " reserves words such as rank and groups, rejects a comparison with an invalid date, does not sort by GROUP BY, " +
			"reads SRID 4326 with the latitude first, prints a whole JSON double with .0, can have a ROW_COUNT() of -1 after INSERT IGNORE, " +
			"shows utf8 as utf8mb3, and gives SET NAMES utf8mb4 another collation"
	case !from.AtLeast(9, 0, 0) && to.AtLeast(9, 7, 0):
		return "MySQL " + to.String() + classicHashes + ", and can compute other results than " + from.String() + " from quotients, zero dates and the year 0"
	case !from.AtLeast(9, 6, 0) && to.AtLeast(9, 6, 0):
		return "MySQL " + to.String() + classicHashes
	}
	return ""
}

// ChangedAnswersOf is [ChangedAnswers] for two results of VERSION(), of any flavor.
func ChangedAnswersOf(from, to string) string {
	var versions [2]flavor.Version
	for i, text := range []string{from, to} {
		kind, version, err := flavor.Parse(text)
		if err != nil || kind != flavor.MySQL {
			return ""
		}
		versions[i] = version
	}
	return ChangedAnswers(versions[0], versions[1])
}
