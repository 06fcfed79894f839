package dump

import (
	"context"
	"slices"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

func TestForeignKeysAndSequencesAreSplitFromADefinition(t *testing.T) {
	g := NewWithT(t)
	const kept = " (\n  `id` int NOT NULL,\n  `p` int COMMENT ',\\n  CONSTRAINT `x` FOREIGN KEY (`p`) DEFAULT nextval(`s`)',\n  PRIMARY KEY (`id`)"
	got, err := newTable(&schema.Table{Name: schema.Name{Schema: "app", Name: "t`1"}, Kind: schema.KindTable, Engine: "InnoDB", Exact: "CREATE TABLE `t``1`" +
		" (\n  `id` int NOT NULL DEFAULT nextval(`app`.`s`),\n  `p` int COMMENT ',\\n  CONSTRAINT `x` FOREIGN KEY (`p`) DEFAULT nextval(`s`)',\n  PRIMARY KEY (`id`)," +
		"\n  CONSTRAINT `a``b` FOREIGN KEY (`p`, `id`) REFERENCES `o.ther`.`u` (`x`, `y`) ON DELETE SET NULL ON UPDATE CASCADE," +
		"\n  CONSTRAINT `self` FOREIGN KEY (`p`) REFERENCES `t``1` (`id`),\n  CONSTRAINT `positive` CHECK ((`p` > 0))\n) ENGINE=InnoDB"})
	check(t, err)
	g.Expect(got.ForeignKeys).To(Equal([]ForeignKey{
		{"a`b", []string{"`p`", "`id`"}, schema.Name{Schema: "o.ther", Name: "u"}, []string{"`x`", "`y`"}, " ON DELETE SET NULL ON UPDATE CASCADE"},
		{"self", []string{"`p`"}, schema.Name{Schema: "app", Name: "t`1"}, []string{"`id`"}, ""},
	}))
	g.Expect(got.Sequences).To(Equal([]SequenceDefault{{"id", "app", "nextval(`app`.`s`)"}}))
	g.Expect(got.create(schema.Name{Schema: "new", Name: "n"}, map[string]string{"positive": "$1"})).To(Equal(
		"CREATE TABLE `new`.`n`" + kept + ",\n  CONSTRAINT `$1` CHECK ((`p` > 0))\n) ENGINE=InnoDB"))
}

func TestTriggerBodyBeginsAfterTheRealForEachRow(t *testing.T) {
	const head = "CREATE DEFINER=`o'`@`%` TRIGGER `for each row` /* it's for each row */ BEFORE INSERT -- for each row\n ON app.t for\neach /**/ ROW "
	NewWithT(t).Expect(triggerHead(head+"/* body */ SET @a = 'FOR EACH ROW'", sqltoken.Mode{})).To(Equal(head))
}

func TestWriterReproducesValues(t *testing.T) {
	mysqltest.Extended(t)
	g, source, target := NewWithT(t), startSource(t), startSource(t)
	source.do(t, commonData()...)
	source.do(t, "CREATE TABLE large (id int PRIMARY KEY, a longblob, b longtext CHARACTER SET utf8mb4, c varchar(9))",
		"INSERT INTO large VALUES (1, REPEAT(x'5c0a00ff', 3000000), REPEAT('😀', 700000), '%s'), (2, '', NULL, '')")
	source.do(t, "CREATE TABLE large_json (id int PRIMARY KEY, typed json, plain json)",
		"INSERT INTO large_json VALUES (1, JSON_ARRAY(1.50, REPEAT('x', 600000)), JSON_ARRAY(REPEAT('é', 5000)))")
	target.do(t, "CREATE DATABASE app", "CREATE DATABASE `d'b``\"é`", "SET GLOBAL max_allowed_packet = 16777216")
	x, err := Select(t.Context(), source.db, mysqltest.Dialect(t), Selection{Databases: []string{"app", "d'b`\"é"}})
	check(t, err)
	w, err := OpenWriter(t.Context(), target.db)
	check(t, err)
	defer w.Close()
	for _, table := range x.Tables {
		_, err := w.Load(t.Context(), x, table, LoadOptions{
			To: table.Name, Skipped: func(schema.Skipped) {}, Committed: func(context.Context, int, float64) error { return nil },
		})
		g.Expect(err).NotTo(HaveOccurred(), table.Name.String())
	}
	queries := slices.Concat(sameAnswers[:11], sameAnswers[12:14], []string{
		"SELECT id, CRC32(a), CRC32(b), c FROM app.large",
		"SELECT JSON_TYPE(JSON_EXTRACT(typed, '$[0]')), CRC32(typed), CRC32(plain) FROM app.large_json",
	})
	for _, query := range queries {
		if want, have := source.sorted(t, query), target.sorted(t, query); want != have {
			t.Errorf("%s\nsource: %.1500s\ntarget: %.1500s", query, want, have)
		}
	}

	words := x.Tables[slices.IndexFunc(x.Tables, func(t *Table) bool { return t.Name.Name == "words" })]
	_, err = w.Load(t.Context(), x, words, LoadOptions{To: schema.Name{Schema: "app", Name: "lossy"}, Committed: func(ctx context.Context, _ int, _ float64) error {
		return w.Exec(ctx, "DELETE FROM app.lossy LIMIT 1")
	}})
	g.Expect(err).To(MatchError(ErrRowsDiffer))
}

func TestOnlyARoutineMentionsADatabaseInAString(t *testing.T) {
	g, inString := NewWithT(t), schema.Definition{Text: []byte("SELECT 'app.t' FROM other.t")}
	g.Expect(Program{Kind: "PROCEDURE", Definition: inString}.Mentions("app")).To(BeTrue())
	g.Expect(Program{Kind: "VIEW", Definition: inString}.Mentions("app")).To(BeFalse())
	g.Expect(Program{Kind: "VIEW", Definition: inString}.Mentions("other")).To(BeTrue())
}
