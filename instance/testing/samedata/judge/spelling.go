package judge

import (
	"cmp"
	"encoding/hex"
	"regexp"
	"slices"
	"strings"
)

// Two series print one definition in different words. These functions give both the same spelling. In the answers to
// the application they change only the name of a collation.

var introducedTime = regexp.MustCompile(`_utf8mb4('-?\d+:\d\d:\d\d(?:\.\d+)?')`)

// AcrossSeries prepares each side of a comparison between two series. MySQL 8.0 prints a time without a character set.
func (o Observation) AcrossSeries() Observation {
	return o.Rewrite(Dump, func(line string) string { return introducedTime.ReplaceAllString(line, "$1") })
}

// From57 prepares a source that is MySQL 5.7, and its target.
func From57(source, target Observation) (Observation, Observation) {
	return source.respell("utf8mb4_general_ci"), target.respell("utf8mb4_0900_ai_ci")
}

// respell takes the collation that utf8mb4 implies on the server.
func (o Observation) respell(utf8mb4 string) Observation {
	o = o.Rewrite(Dump, func(line string) string { return stateCollations(respellLine(line), utf8mb4) })
	for _, aspect := range []Aspect{Read, Probe, Reread} {
		o = o.Rewrite(aspect, strings.NewReplacer("utf8_general_ci", "utf8mb3_general_ci").Replace)
	}
	for q, lines := range o {
		switch q.Aspect {
		case Dump:
			o[q] = sortObjects(inheritCollations(lines))
		case Account:
			o[q] = respellAccount(q.Text, lines)
		default:
		}
	}
	return o
}

type synonym struct {
	pattern *regexp.Regexp
	with    string
}

var (
	synonyms = []synonym{
		{regexp.MustCompile(`\butf8(_\w+)?\b`), "utf8mb3$1"},
		{regexp.MustCompile(` /\*!80016 DEFAULT ENCRYPTION='N' \*/|NO_AUTO_CREATE_USER,| ON (?:DELETE|UPDATE) NO ACTION`), ""},
		{regexp.MustCompile(`\b_utf8mb4'`), "'"},
		{regexp.MustCompile(` DEFAULT '[^']*\?[^']*'`), " DEFAULT '?'"}, // See defaultOn57.
	}
	// displayWidth matters only with ZEROFILL, and as the mark of a boolean.
	displayWidth = regexp.MustCompile("(` (?:[a-z]*int|year))\\(\\d\\d?\\)((?: unsigned)?(?: zerofill)?)")
	// unquoted matches what only one series quotes or puts in parentheses.
	unquoted   = regexp.MustCompile(`PARTITION BY .*|PARTITION ` + name + `|^/\*!50003 CREATE\*/ /\*!50017 DEFINER=.*|.*\*/ /\*!50003 TRIGGER`)
	hexLabel   = regexp.MustCompile(`\bx'[0-9a-f]+'`)
	hexDefault = regexp.MustCompile(` DEFAULT 0x([0-9A-F]+)`)
)

func respellLine(line string) string {
	if strings.HasPrefix(line, "INSERT INTO ") {
		return line
	}
	for _, s := range synonyms {
		line = s.pattern.ReplaceAllString(line, s.with)
	}
	if m := displayWidth.FindStringSubmatch(line); m != nil && !strings.HasSuffix(m[0], "zerofill") && m[0] != "` tinyint(1)" {
		line = strings.Replace(line, m[0], m[1]+m[2], 1)
	}
	if m := hexDefault.FindStringSubmatch(line); m != nil {
		line = strings.Replace(line, m[0], " DEFAULT "+defaultOn57(line, m[1]), 1)
	}
	if strings.Contains(line, "` enum(") {
		line = hexLabel.ReplaceAllStringFunc(line, func(label string) string {
			value, _ := hex.DecodeString(strings.Trim(label, "x'"))
			return "'" + string(value) + "'"
		})
	}
	return unquoted.ReplaceAllStringFunc(line, strings.NewReplacer("`", "", `"`, "", "(", "", ")", "").Replace)
}

// defaultOn57 returns what 5.7 shows of a default that is not valid in utf8mb3. It loses the characters of a text, so only
// the probes compare a default that has a question mark.
func defaultOn57(line, digits string) string {
	if !strings.Contains(line, "binary(") {
		return "'?'"
	}
	value, _ := hex.DecodeString(digits)
	return "'" + strings.NewReplacer("\x00", `\0`, `\`, `\\`, "'", "''").Replace(string(value)) + "'"
}

var (
	characterSet       = regexp.MustCompile(` (?:CHARACTER SET |CHARSET[= ])(\w+)(?: COLLATE[= ](\w+))?`)
	primaryCollations  = map[string]string{"latin1": "latin1_swedish_ci", "cp932": "cp932_japanese_ci", "sjis": "sjis_japanese_ci", "gbk": "gbk_chinese_ci", "binary": "binary"}
	tableCollationLine = regexp.MustCompile(`^\) ENGINE=.* DEFAULT( COLLATE \w+)`)
)

// stateCollations replaces each character set with the collation that it stands for.
func stateCollations(line, utf8mb4 string) string {
	return characterSet.ReplaceAllStringFunc(line, func(clause string) string {
		m := characterSet.FindStringSubmatch(clause)
		if m[1] == "utf8mb4" {
			return " COLLATE " + cmp.Or(m[2], utf8mb4)
		}
		return " COLLATE " + cmp.Or(m[2], primaryCollations[m[1]], m[1]+"_general_ci")
	})
}

// inheritCollations removes the collation of each column that has its table's.
func inheritCollations(lines []string) []string {
	start := 0
	for i, line := range lines {
		if strings.HasPrefix(line, "CREATE TABLE ") {
			start = i
		}
		if m := tableCollationLine.FindStringSubmatch(line); m != nil {
			for ; start < i; start++ {
				lines[start] = strings.Replace(lines[start], m[1], "", 1)
			}
		}
	}
	return lines
}

var (
	objectStart      = regexp.MustCompile(`^(?:DROP TABLE|CREATE DATABASE|USE |/\*!5000[13] DROP (?:VIEW|FUNCTION|PROCEDURE)|/\*!50106 SET @save|/\*!40103 SET TIME_ZONE)`)
	columnInDatabase = regexp.MustCompile(`([ (,])` + name + `\.(` + name + `\.` + name + `)`)
	negatedColumn    = regexp.MustCompile(`\(not\((` + name + `\.` + name + `)\)\)`)
	useDatabase      = regexp.MustCompile(`^USE (` + name + `)`)
)

// sortObjects sorts the definitions of each database, which 5.7 lists by file name. A view's own database is implied.
func sortObjects(lines []string) []string {
	objects, database := []string{""}, ""
	for _, line := range lines {
		if objectStart.MatchString(line) {
			objects = append(objects, "")
		}
		objects[len(objects)-1] += line + "\n"
	}
	for i, text := range objects {
		if m := useDatabase.FindStringSubmatch(text); m != nil {
			database = m[1]
		}
		if strings.HasPrefix(text, "/*!50001 DROP VIEW") {
			text = strings.ReplaceAll(columnInDatabase.ReplaceAllString(text, "$1$2"), database+".", "")
			text = negatedColumn.ReplaceAllString(text, "(0 = $1)")
		}
		objects[i] = database + ": " + text
	}
	slices.Sort(objects)
	return strings.Split(strings.Join(objects, ""), "\n")
}

const newAccountDefaults = " PASSWORD HISTORY DEFAULT PASSWORD REUSE INTERVAL DEFAULT PASSWORD REQUIRE CURRENT DEFAULT"

var (
	askedAccount   = regexp.MustCompile(`(` + name + `)@(` + name + `)$`)
	grantedColumns = regexp.MustCompile(`(?s) \((.*?)\)(, [A-Z]| ON )`)
)

// respellAccount removes the quotes of the account and of its columns, which 5.7 does not always escape.
func respellAccount(query string, lines []string) (respelled []string) {
	m := askedAccount.FindStringSubmatch(query)
	plain := strings.NewReplacer("``", "`", "`", "").Replace
	escaped := strings.NewReplacer(`\`, `\\`, "'", `\'`, `"`, `\"`, "\n", `\n`).Replace
	user, host := plain(m[1]), "'@'"+plain(m[2])+"'"
	spellings := strings.NewReplacer(m[0], "it", "'"+user+host, "it", "'"+escaped(user)+host, "it", newAccountDefaults, "")
	for _, line := range lines {
		line = spellings.Replace(strings.ReplaceAll(line, "''", "'"))
		respelled = append(respelled, grantedColumns.ReplaceAllStringFunc(line, func(list string) string {
			m := grantedColumns.FindStringSubmatch(list)
			return " (" + strings.Join(slices.Sorted(strings.SplitSeq(strings.ReplaceAll(m[1], "`", ""), ", ")), ", ") + ")" + m[2]
		}))
	}
	slices.Sort(respelled)
	return respelled
}
