package dump

import (
	"bufio"
	"errors"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/protocol"
)

// olderMariaDB reads no version comment of MySQL 8, and has one SQL mode.
func olderMariaDB() abilities {
	return abilities{
		collations:   map[string]bool{"utf8mb4_nopad_bin": true, "utf8mb3_bin": true},
		losesEscapes: true,
		accepts:      func(q string) bool { return strings.Contains(q, "'ANSI_QUOTES'") || strings.Contains(q, "/*!5") },
	}
}

// withDictionary is how Percona Server shows a column with a compression dictionary.
const withDictionary = "(c text /*!50633 COLUMN_FORMAT COMPRESSED WITH COMPRESSION_DICTIONARY `d` */)"

func TestACopyRefusesACompressionDictionary(t *testing.T) {
	table := &schema.Table{Name: schema.Name{Schema: "a", Name: "t"}, Kind: schema.KindTable, Engine: "InnoDB", Create: withDictionary}
	if err := (catalog{tables: []*schema.Table{table}}).refuseUnsupported(); !errors.Is(err, ErrUnsupported) || !strings.Contains(err.Error(), "`a`.`t`") {
		t.Errorf("got %v, want a refusal that names the table", err)
	}
}

func TestDefinitionsAreTranslatedOnlyWhereThatIsExact(t *testing.T) {
	const refused = ""
	for create, want := range map[string]string{
		"(c text COLLATE utf8mb4_0900_bin) COLLATE=utf8mb4_0900_bin":   "(c text COLLATE utf8mb4_nopad_bin) COLLATE=utf8mb4_nopad_bin",
		"(c text COLLATE utf8_bin, collated int)":                      "(c text COLLATE utf8_bin, collated int)",
		"(`COLLATE a` int COMMENT 'it\\'s COLLATE b') -- COLLATE c":    "(`COLLATE a` int COMMENT 'it\\'s COLLATE b') -- COLLATE c",
		"(c int /*!80023 INVISIBLE */, KEY (c) /*!80000 INVISIBLE */)": "(c int INVISIBLE, KEY (c) IGNORED)",
		"/*!50100 COLLATE utf8mb4_0900_bin */":                         "/*!50100 COLLATE utf8mb4_nopad_bin */",
		"/**/ COLLATE utf8mb4_0900_bin /* a */":                        "/**/ COLLATE utf8mb4_nopad_bin /* a */",
		"(c int) /*!80021 ENGINE_ATTRIBUTE '*' */":                     refused,
		"(c text COLLATE utf8mb4_0900_ai_ci)":                          refused,
		`(c text DEFAULT (_utf8mb4'C:\\temp'))`:                        refused,
		`(c text DEFAULT (_utf8mb4'C:') COMMENT '\\')`:                 `(c text DEFAULT (_utf8mb4'C:') COMMENT '\\')`,
		"(c text COMMENT 'WITH COMPRESSION_DICTIONARY `d`')":           "(c text COMMENT 'WITH COMPRESSION_DICTIONARY `d`')",
		withDictionary: refused,
		"(CHECK (c > 0) /*!80016 NOT ENFORCED */)": refused,
	} {
		got, err := translate(Contents{Tables: []StoredTable{{Create: []byte(create)}}}, olderMariaDB())
		if want == refused && protocol.CauseOf(err) != protocol.CauseImportFailed || want != refused && (err != nil || string(got.Tables[0].Create) != want) {
			t.Errorf("%s: got %s, %v", create, got.Tables[0].Create, err)
		}
	}
}

func TestOnlyImpliedSQLModesAreDropped(t *testing.T) {
	g := NewWithT(t)
	got, err := translate(Contents{Objects: []StoredObject{{Definer: "a@%", SQLMode: "ANSI_QUOTES,NO_AUTO_CREATE_USER"}}}, olderMariaDB())
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(got.Objects[0].SQLMode).To(Equal("ANSI_QUOTES"))
	for _, o := range []StoredObject{{Definer: "a@%", SQLMode: "ORACLE"}, {Definer: "role@"}} {
		_, err = translate(Contents{Objects: []StoredObject{o}}, olderMariaDB())
		g.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseImportFailed), "%+v", o)
	}
}

func TestViewsFollowTheViewsThatTheyUse(t *testing.T) {
	view := func(name, uses string) StoredObject {
		return StoredObject{Kind: "VIEW", Database: "d", Name: name, Create: []byte("CREATE VIEW `d`.`" + name + "` AS SELECT * FROM `d`.`" + uses + "`")}
	}
	var got []string
	for _, o := range inCreationOrder([]StoredObject{view("a", "c"), view("b", "t"), view("c", "b"), {Kind: "FUNCTION", Name: "f"}}) {
		got = append(got, o.Name)
	}
	NewWithT(t).Expect(got).To(Equal([]string{"f", "b", "c", "a"}))
}

func TestAScriptThatDoesNotMatchItsContentsIsDamaged(t *testing.T) {
	const prefix = "INSERT INTO `a\nb` VALUES "
	for script, want := range map[string]protocol.Cause{
		prefix + "(1);\n": "", prefix + "(1": protocol.CauseObjectDamaged, "DELETE FROM a_table_with_a_long_name;\n": protocol.CauseObjectDamaged,
	} {
		if _, err := readInsert(bufio.NewReader(strings.NewReader(script)), prefix); protocol.CauseOf(err) != want {
			t.Errorf("%q: %v", script, err)
		}
	}
}
