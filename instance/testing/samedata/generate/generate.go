package generate

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// NamedZone is the only time zone that needs the server's time zone tables.
const NamedZone = "Europe/Berlin"

var (
	zones    = []string{"+00:00", "SYSTEM", "+09:00", "-03:30", NamedZone}
	sqlModes = []string{
		"", "NO_ENGINE_SUBSTITUTION", "STRICT_TRANS_TABLES", "TRADITIONAL,ONLY_FULL_GROUP_BY", "ANSI", "NO_BACKSLASH_ESCAPES",
		"ALLOW_INVALID_DATES,NO_AUTO_VALUE_ON_ZERO", "PAD_CHAR_TO_FULL_LENGTH,HIGH_NOT_PRECEDENCE", "NO_UNSIGNED_SUBTRACTION",
	}
	collations = []string{"utf8mb4_general_ci", "utf8mb4_bin", "utf8mb4_unicode_520_ci", "latin1_swedish_ci", "utf8_general_ci"}
	// awkward are parts of names that resemble the SQL around them.
	awkward = []string{
		" ", "`", "'", `"`, `\`, ".", ",", ";", "%s", "?", "é", "表", "\n", "/*", "*/", "-- ", "#", "@", "$$", ")", "_X", " DEFAULT ", " VIEW ", " TO ",
	}
)

type generator struct {
	Case
	random  *rand.Rand
	mariaDB bool
	// last is the last number that was given to a name, a unit or a part.
	last, unit int
	// databases and definers are quoted.
	databases, definers []string
}

// New returns the case of a seed. Any change to the generator changes the cases.
func New(seed uint64, mariaDB bool) Case {
	g := &generator{random: rand.New(rand.NewPCG(seed, 0)), mariaDB: mariaDB} // #nosec G404 -- must be repeatable
	g.Case = Case{Seed: seed, Replace: g.oneIn(4), Settings: Settings{g.pick(zones...), g.pick(sqlModes...), g.pick(collations...)}}
	for range 1 + g.random.IntN(2) {
		name := g.name("d")
		g.databases = append(g.databases, name)
		g.add(Data, "CREATE DATABASE %s%s", name, g.sometimes(3, " COLLATE "+g.pick(collations...)))
	}
	g.add(Data, "USE %s", g.databases[0])
	g.application()
	units := []func(){g.table, g.table}
	extras := []func(){g.table, g.family, g.chunked, g.routines, g.event, g.account}
	if mariaDB {
		extras = append(extras, g.sequence)
	}
	for range 3 {
		units = append(units, extras[g.random.IntN(len(extras))])
	}
	for _, unit := range append(units, g.alterDatabase) {
		g.unit = g.number()
		unit()
	}
	return g.Case
}

func (g *generator) oneIn(n int) bool { return g.random.IntN(n) == 0 }

func (g *generator) pick(choices ...string) string { return choices[g.random.IntN(len(choices))] }

// sometimes returns one of the choices once in n times, and otherwise "".
func (g *generator) sometimes(n int, choices ...string) string {
	if g.oneIn(n) {
		return g.pick(choices...)
	}
	return ""
}

func (g *generator) byFlavor(mySQL, mariaDB string) string {
	if g.mariaDB {
		return mariaDB
	}
	return mySQL
}

func (g *generator) number() int {
	g.last++
	return g.last
}

// name returns a new quoted name. Its first letter is random, so names do not sort in the order of their creation.
func (g *generator) name(kind string) string {
	name := g.pick("a", "z") + kind + g.sometimes(3, awkward...) + strconv.Itoa(g.number())
	return "`" + strings.ReplaceAll(name, "`", "``") + "`"
}

func (g *generator) qualified(kind string) string { return g.pick(g.databases...) + "." + g.name(kind) }

func (g *generator) add(kind Kind, format string, args ...any) {
	g.put(Statement{Kind: kind, Text: fmt.Sprintf(format, args...)})
}

func (g *generator) put(s Statement) {
	s.unit = g.unit
	g.Statements = append(g.Statements, s)
}

// text returns a string literal that is valid in every SQL mode.
func (g *generator) text() string {
	return g.pick("'plain'", "'it''s'", `'a\\b'`, "'é'", "'😀'", "'why?'", "'; -- /*'", "'\n) ENGINE=x'", `'"'`, "' COLLATE x'")
}

// alterDatabase leaves the stored programs with another collation than their database has.
func (g *generator) alterDatabase() {
	if g.oneIn(8) {
		g.add(Data, "ALTER DATABASE %s COLLATE %s", g.pick(g.databases...), g.pick(collations...))
	}
}
