package dump

import (
	"database/sql"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
)

func documentFields() []field {
	return fieldsOf(&table{kind: kindTable, columns: []column{
		{name: "g", dataType: "int", stored: true}, {name: "e", dataType: "enum"}, {name: "j", dataType: "json"},
		{name: "s", dataType: "text", charset: "utf8mb4"},
	}}, dialect{binaryJSON: true}, true)
}

func TestRowsBecomeOneInsertInEachSyntax(t *testing.T) {
	g := NewWithT(t)
	var b insertBatch
	for syntax, want := range map[valueSyntax]string{
		scriptSyntax{}: `(0,/*!80000 JSON_ARRAY(1.0) *//*M! _utf8mb4 x'5b312e305d' */,'%s\''),(NULL,'{}','')`,
		binarySyntax{}: `(CAST(_binary x'30' AS UNSIGNED),JSON_ARRAY(1.0),_binary x'257327'),(NULL,CONVERT(_binary x'7b7d' USING utf8mb4),_binary x'')`,
	} {
		b.begin(Name{"app", "t"}, documentFields(), syntax, nil)
		check(t, b.add([]sql.RawBytes{{'1'}, {'0'}, []byte("[1.0]"), []byte(`[["ARRAY"],null,["DECIMAL"]]`), []byte("%s'")}))
		check(t, b.add([]sql.RawBytes{{'2'}, nil, []byte("{}"), nil, {}}))
		g.Expect(string(b.data)).To(Equal("INSERT INTO `app`.`t` (`e`, `j`, `s`) VALUES " + want))
		g.Expect(b.invalidEnums).To(Equal(1))
		b.reset()
	}
}

func TestTheTextOfARebuiltDocumentIsNotSentAhead(t *testing.T) {
	g, long, syntax := NewWithT(t), strings.Repeat("x", 5000), &variableSyntax{largeRow: true}
	var b insertBatch
	b.begin(Name{"app", "t"}, documentFields(), syntax, nil)
	check(t, b.add([]sql.RawBytes{nil, nil, []byte(`[1.0,"` + long + `"]`), []byte(`[["ARRAY"],null,["DECIMAL","STRING"]]`), []byte(long)}))
	g.Expect(syntax.unsent).To(Equal([]userVariable{{"@v1", []byte(long)}}))
	g.Expect(string(b.data)).To(HaveSuffix(",@v1)"))
}
