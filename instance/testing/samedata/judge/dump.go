package judge

import (
	"regexp"
	"slices"
	"strings"
)

var dumpOptions = []string{
	"--skip-comments", "--skip-extended-insert", "--hex-blob", "--routines", "--events", "--triggers", "--skip-lock-tables", "--no-tablespaces",
	"--default-character-set=utf8mb4", "--force", "--databases",
}

// impliedCharacterSet is printed by MySQL only if the definition stated the collation, as every dump does.
var impliedCharacterSet = regexp.MustCompile(` CHARACTER SET \w+( COLLATE )`)

// oldServer is the remark of mysqldump on a feature that an older series lacks.
var oldServer = regexp.MustCompile(`--\n-- WARNING: .* old server .*\n--\n`)

const name = "(?:`(?:[^`]|``)*`|\"(?:[^\"]|\"\")*\"|\\w+)"

// triggerHead matches the names of a trigger and its table, which MariaDB keeps as they were typed.
var triggerHead = regexp.MustCompile(`TRIGGER (?:` + name + `\.)?(` + name + `) (\w+ \w+) ON (?:` + name + `\.)?(` + name + `) FOR EACH ROW\s+`)

func plainTriggerHead(head string) string {
	return strings.NewReplacer("`", "", `"`, "").Replace(triggerHead.ReplaceAllString(head, "TRIGGER $1 $2 ON $3 FOR EACH ROW "))
}

// dumpLines sorts the rows of each table, which have no order without a primary key.
func dumpLines(text string) (lines []string) {
	var rows []string
	for statement := range strings.SplitSeq(oldServer.ReplaceAllString(text, ""), ";\n") {
		if statement = strings.TrimSpace(statement); strings.HasPrefix(statement, "INSERT INTO ") {
			rows = append(rows, statement)
			continue
		}
		slices.Sort(rows)
		lines, rows = append(lines, rows...), nil
		statement = triggerHead.ReplaceAllStringFunc(statement, plainTriggerHead)
		lines = append(lines, strings.Split(impliedCharacterSet.ReplaceAllString(statement, "$1"), "\n")...)
	}
	return append(lines, rows...)
}
