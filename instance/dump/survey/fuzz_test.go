package survey

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func FuzzAQuotedRoleStaysOneRole(f *testing.F) {
	f.Add("shop")
	f.Add("a`.b, TO @c")
	f.Fuzz(func(t *testing.T, text string) {
		if text == "" || !utf8.ValidString(text) {
			return
		}
		quoted := "`" + strings.ReplaceAll(text, "`", "``") + "`"
		if roles := parseRoles(quoted + "@`h`,b"); len(roles) != 2 || roles[0].User != text || roles[0].Host != "h" {
			t.Fatalf("got %+v", roles)
		}
	})
}
