package dump

import (
	"database/sql"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
)

func documentFields() []rows.Field {
	return rows.FieldsOf(&schema.Table{Kind: schema.KindTable, Columns: []schema.Column{
		{Name: "g", DataType: "int", Stored: true}, {Name: "e", DataType: "enum"}, {Name: "j", DataType: "json"},
		{Name: "s", DataType: "text", Charset: "utf8mb4"},
	}}, session.Dialect{BinaryJSON: true}, true)
}

func TestRowsBecomeOneInsertInEachSyntax(t *testing.T) {
	g := NewWithT(t)
	var b rows.InsertBatch
	for syntax, want := range map[rows.ValueSyntax]string{
		rows.ScriptSyntax{}: `(0,/*!80000 JSON_ARRAY(1.0) *//*M! _utf8mb4 x'5b312e305d' */,'%s\''),(NULL,'{}','')`,
		rows.BinarySyntax{}: `(CAST(_binary x'30' AS UNSIGNED),JSON_ARRAY(1.0),_binary x'257327'),(NULL,CONVERT(_binary x'7b7d' USING utf8mb4),_binary x'')`,
	} {
		b.Begin(schema.Name{Schema: "app", Name: "t"}, documentFields(), syntax, nil)
		check(t, b.Add([]sql.RawBytes{{'1'}, {'0'}, []byte("[1.0]"), []byte(`[["ARRAY"],null,["DECIMAL"]]`), []byte("%s'")}))
		check(t, b.Add([]sql.RawBytes{{'2'}, nil, []byte("{}"), nil, {}}))
		g.Expect(string(b.Data)).To(Equal("INSERT INTO `app`.`t` (`e`, `j`, `s`) VALUES " + want))
		g.Expect(b.InvalidEnums).To(Equal(1))
		b.Reset()
	}
}

func TestTheTextOfARebuiltDocumentIsNotSentAhead(t *testing.T) {
	g, long, syntax := NewWithT(t), strings.Repeat("x", 5000), &variableSyntax{largeRow: true}
	var b rows.InsertBatch
	b.Begin(schema.Name{Schema: "app", Name: "t"}, documentFields(), syntax, nil)
	check(t, b.Add([]sql.RawBytes{nil, nil, []byte(`[1.0,"` + long + `"]`), []byte(`[["ARRAY"],null,["DECIMAL","STRING"]]`), []byte(long)}))
	g.Expect(syntax.unsent).To(Equal([]userVariable{{"@v1", []byte(long)}}))
	g.Expect(string(b.Data)).To(HaveSuffix(",@v1)"))
}
