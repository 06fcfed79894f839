// Package judge decides whether two servers are the same to an application. It compares the output of the vendor's dump
// program, the accounts, and the results of the same reads and writes.
//
// It imports nothing of this module, so that it cannot share a fault with the code that copies data.
package judge

import (
	"context"
	"database/sql"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Server is one side of a comparison.
type Server struct {
	// Admin lists the objects, and Application reads and writes them. Neither pool may keep idle connections.
	Admin, Application *sql.DB
	// Dump runs mysqldump or mariadb-dump on the server with further arguments.
	Dump func(args ...string) (string, error)
}

// Workload is the same for both sides.
type Workload struct {
	// Databases are not quoted. Accounts are.
	Databases, Accounts []string
	// Session prepares the application's session. It must fix the time.
	Session []string
	// Probes are the application's statements. They may fail.
	Probes []string
}

// Aspect is a way to look at a server.
type Aspect string

// The aspects, in the order in which they are observed.
const (
	Dump    Aspect = "dump"
	Account Aspect = "account"
	Read    Aspect = "read"
	Probe   Aspect = "probe"
	Reread  Aspect = "read after the probes"
)

// Question is one thing that both sides are asked.
type Question struct {
	Aspect Aspect
	Text   string
}

// Observation has the lines of each answer. The answer to a statement that fails is its error number.
type Observation map[Question][]string

// Observe questions a server. The probes change its data, so observe a source after it was copied.
func Observe(ctx context.Context, s Server, w Workload) (Observation, error) {
	o := Observation{}
	text, err := s.Dump(slices.Concat(dumpOptions, w.Databases)...)
	if err != nil {
		return nil, err
	}
	o[Question{Aspect: Dump}] = dumpLines(text)

	admin := connect(ctx, s.Admin, "SET NAMES utf8mb4", "SET sql_mode = ''")
	defer admin.close()
	for _, account := range w.Accounts {
		for _, query := range []string{"SHOW CREATE USER " + account, "SHOW GRANTS FOR " + account} {
			o[Question{Account, query}] = admin.answer(ctx, query)
		}
	}
	o = o.Rewrite(Account, sortColumns)
	tables := inventory(ctx, admin, w.Databases)
	admin.rows(ctx, "FLUSH LOCAL TABLES") // Expressions keep the settings of the session that opens their table.
	if admin.err != nil {
		return nil, fmt.Errorf("listing the objects: %w", admin.err)
	}

	app := connect(ctx, s.Application, append(slices.Clone(w.Session), "SET character_set_results = binary")...)
	defer app.close()
	o.read(ctx, app, Read, tables)
	for i, probe := range w.Probes {
		o[Question{Probe, fmt.Sprintf("%d: %s", i, probe)}] = append(app.answer(ctx, probe), app.answer(ctx, "SELECT ROW_COUNT(), LAST_INSERT_ID()")...)
	}
	o.read(ctx, app, Reread, tables)
	if app.err != nil {
		return nil, fmt.Errorf("as the application: %w", app.err)
	}
	return o, nil
}

var (
	oneName    = regexp.MustCompile(name)
	columnList = regexp.MustCompile(`\(` + name + `(?:, ` + name + `)+\)`)
)

// sortColumns sorts those of a grant, which MariaDB shows in any order.
func sortColumns(grant string) string {
	return columnList.ReplaceAllStringFunc(grant, func(list string) string {
		return "(" + strings.Join(slices.Sorted(slices.Values(oneName.FindAllString(list, -1))), ", ") + ")"
	})
}

// Rewrite returns a copy in which each line of an aspect is changed, for a difference that is intended.
func (o Observation) Rewrite(aspect Aspect, change func(line string) string) Observation {
	changed := maps.Clone(o)
	for q, lines := range o {
		if q.Aspect == aspect {
			changed[q] = make([]string, len(lines))
			for i, line := range lines {
				changed[q][i] = change(line)
			}
		}
	}
	return changed
}

// Difference is a question with two answers. Source and Target begin at the first line that differs.
type Difference struct {
	Question
	Source, Target []string
}

func (d Difference) String() string {
	source, target := strings.Join(d.Source, "\n"), strings.Join(d.Target, "\n")
	const lead = 100
	from := max(commonPrefix([]byte(source), []byte(target))-lead, 0)
	return fmt.Sprintf("%s %.200q\n  source: %.240q\n  target: %.240q", d.Aspect, d.Text, source[from:], target[from:])
}

// Compare returns the differences, in the order of the aspects.
func Compare(source, target Observation) (differences []Difference) {
	all := maps.Clone(source)
	maps.Copy(all, target)
	questions := slices.SortedFunc(maps.Keys(all), func(a, b Question) int { return strings.Compare(a.Text, b.Text) })
	for _, aspect := range []Aspect{Dump, Account, Read, Probe, Reread} {
		for _, q := range questions {
			if a, b := source[q], target[q]; q.Aspect == aspect && !slices.Equal(a, b) {
				n := commonPrefix(a, b)
				differences = append(differences, Difference{q, a[n:], b[n:]})
			}
		}
	}
	return differences
}

func commonPrefix[T comparable](a, b []T) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

var oneValue = regexp.MustCompile(`'(?:[^']|'')*'|\S+`)

// MadeOf reports whether each value of an answer is the one that a or b has in its place. A table can have copied values
// beside those that the target has computed.
func MadeOf(answer, a, b []string) bool {
	values := func(lines []string) []string { return oneValue.FindAllString(strings.Join(lines, "\n"), -1) }
	answer, a, b = values(answer), values(a), values(b)
	if len(answer) != len(a) || len(answer) != len(b) {
		return slices.Equal(answer, a) || slices.Equal(answer, b)
	}
	for i, value := range answer {
		if value != a[i] && value != b[i] {
			return false
		}
	}
	return true
}
