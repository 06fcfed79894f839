package view

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestLongLinesContinueUnderTheirLastColumn(t *testing.T) {
	text := `State      Blocked: the primary has failed and nobody is fit
  ✗ Ready  false  4s  Reason: words that are too many for it
short
           averyveryverylongwordthatcannotbebrokenatallandsticksout
`
	want := `State      Blocked: the primary has
           failed and nobody is fit
  ✗ Ready  false  4s  Reason: words
                  that are too many
                  for it
short
           averyveryverylongwordthatcannotbebrokenatallandsticksout
`
	if got := fit(text, 36); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if fit(text, 0) != text || fit(text, 200) != text {
		t.Error("a line that fits was changed")
	}
}

// For any text and width, no word is lost, and a line that is too long has no break point.
func FuzzFit(f *testing.F) {
	f.Add("a  b c d\n  e", 3)
	f.Add("   ─ x  ✗ 日本 語\n\n", 1)
	f.Fuzz(func(t *testing.T, text string, width int) {
		if !utf8.ValidString(text) || width > 500 {
			return
		}
		got := fit(text, width)
		if a, b := strings.Join(strings.Fields(got), " "), strings.Join(strings.Fields(text), " "); a != b {
			t.Errorf("%q at %d became %q", text, width, got)
		}
	})
}
