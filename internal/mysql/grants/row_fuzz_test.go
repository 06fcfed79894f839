package grants

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func FuzzAQuotedNameStaysAName(f *testing.F) {
	f.Add("shop")
	f.Add("a`.b, TO @c")
	f.Add("GRANT SELECT (a), INSERT ON *.* TO a@b")
	f.Fuzz(func(t *testing.T, text string) {
		if row := ParseRow(text); !strings.HasSuffix(text, row.Tail) {
			t.Fatalf("got %+v", row)
		}
		if text == "" || !utf8.ValidString(text) {
			return
		}
		quoted := "`" + strings.ReplaceAll(text, "`", "``") + "`"
		if row := ParseRow("GRANT SELECT ON `d`." + quoted + " TO `u`@`%`"); row.Kind != Privileges || row.On.Object != text || row.GrantOption {
			t.Fatalf("got %+v", row)
		}
	})
}
