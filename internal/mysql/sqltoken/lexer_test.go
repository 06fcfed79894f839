package sqltoken

import (
	"slices"
	"strings"
	"testing"
)

var examples = []struct {
	mode Mode
	text string
	want string // the values that a Reader sees
}{
	{text: "größe$_1.`a``b\\`=1", want: "größe$_1|.|a`b\\|=|1"},
	{text: `'a''b\'c\n\%\q' "d\"'"`, want: "a'b'c\n\\%q|d\"'"},
	{mode: Mode{NoBackslashEscapes: true}, text: `'a\' b`, want: `a\|b`},
	{mode: ParseMode("strict_all_tables,ansi"), text: `"a\" 'b\''`, want: `a\|b'`},
	{text: "a -- it's\nb # \"\nc--1 --", want: "a|b|c|-|-|1"},
	{text: "a /**/ b /*/ ' */ c /*+ d */ 2*/* e */3", want: "a|b|c|2|*|3"},
	{text: "/*!80000 a '*/' /* b */ c*/ /*M! d */", want: "a|*/|c"},
	{mode: Mode{MariaDBComments: true}, text: "/*M!100100 a*/b", want: "a|b"},
	{mode: Mode{SkipVersionComments: true}, text: "/*!99999 it's */b", want: "b"},
	{text: `a 'b\`, want: `a|b\`},
	{text: "a `b``", want: "a|b`"},
	{mode: Mode{DollarQuotes: true}, text: "$a$ as $a$ $$ ' $a$ AS $b", want: "$a$|as|$a$ $$ ' $a$|AS|$b"},
	{text: "a /* b *", want: "a"},
}

func TestTokensEndWhereTheServerEndsThem(t *testing.T) {
	for _, e := range examples {
		var values []string
		for r := e.mode.Reader(e.text); !r.Done(); r.Advance() {
			values = append(values, r.Value())
		}
		if got := strings.Join(values, "|"); got != e.want {
			t.Errorf("%q: got %q, want %q", e.text, got, e.want)
		}
	}
}

func TestAPatternDoesNotSeeIntoQuotesAndComments(t *testing.T) {
	const hidden = "'\\' KEY `a`' /* KEY `b` */ # KEY `c`\n"
	got := MustCompile("KEY ("+AnyName+")").Replace(hidden+"/*! KEY `d``'` */", func(m []string) string { return m[1] })
	if want := hidden + "/*! `d``'` */"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzLexer(f *testing.F) {
	for i, e := range examples {
		f.Add(e.text, uint8(i), uint8(i))
	}
	f.Fuzz(func(t *testing.T, text string, flags, size uint8) {
		m := Mode{flags&1 != 0, flags&2 != 0, flags&4 != 0, flags&8 != 0, flags&16 != 0}
		var whole []Kind
		for token := range m.Tokens(text) {
			if token.Text == "" || token.Start != len(whole) || token.Unclosed && token.End() != len(text) || len(token.Value()) > len(token.Text) {
				t.Fatalf("at offset %d: %+v", len(whole), token)
			}
			whole = appendKinds(whole, token.Kind, len(token.Text))
		}
		if len(whole) != len(text) {
			t.Fatalf("the tokens cover %d of %d bytes", len(whole), len(text))
		}
		if pieces := kindsInPieces(m, []byte(text), Lookahead+int(size%8)); !m.DollarQuotes && !slices.Equal(pieces, whole) {
			t.Errorf("in pieces %v, as a whole %v", pieces, whole)
		}
		if masked := (Pattern{mode: m}).mask(text); !strings.Contains(masked, "#") && !slices.Equal(kindsInPieces(m, []byte(masked), len(text)), whole) {
			t.Errorf("the mask %q has other tokens", masked)
		}
		// Any text stays one value once it is quoted.
		for _, quote := range []string{"'", `"`, "`"} {
			spellings := []string{strings.ReplaceAll(text, quote, quote+quote)}
			if !m.NoBackslashEscapes && (quote == "'" || quote == `"` && !m.ANSIQuotes) {
				spellings = []string{strings.ReplaceAll(spellings[0], `\`, `\\`), strings.NewReplacer(`\`, `\\`, quote, `\`+quote, "\n", `\n`).Replace(text)}
			}
			for _, s := range spellings {
				if got := m.First(quote + s + quote + " " + text); got.Unclosed || got.Text != quote+s+quote || got.Value() != text {
					t.Errorf("%q in %s: %+v", s, quote, got)
				}
			}
		}
		// No text escapes from a comment.
		if r := m.Reader("/* " + strings.ReplaceAll(text, "*/", "* /") + "*/a#" + strings.ReplaceAll(text, "\n", "") + "\nb"); !r.Take("a", "b") || !r.Done() {
			t.Errorf("a comment ended before %+v", r.Token)
		}
	})
}

// kindsInPieces returns the kind of each byte.
func kindsInPieces(m Mode, text []byte, size int) (kinds []Kind) {
	l := Lexer{Mode: m}
	for len(text) > 0 {
		kind, n := l.Next(text[:min(size, len(text))])
		kinds, text = appendKinds(kinds, kind, n), text[n:]
	}
	return kinds
}

func appendKinds(kinds []Kind, kind Kind, n int) []Kind {
	if kind == VersionStart {
		kind = Word // as are the digits of its version in the next piece
	}
	return append(kinds, slices.Repeat([]Kind{kind}, n)...)
}

func BenchmarkLargeInsert(b *testing.B) {
	insert := []byte("INSERT INTO `t` VALUES " + strings.Repeat(`(123456,NULL,'it\'s `+strings.Repeat("text ", 20)+`'),`, 10_000))
	b.SetBytes(int64(len(insert)))
	b.ReportAllocs()
	for b.Loop() {
		var l Lexer
		for rest := insert; len(rest) > 0; {
			_, n := l.Next(rest)
			rest = rest[n:]
		}
	}
}
