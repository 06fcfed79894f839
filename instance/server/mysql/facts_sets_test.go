package mysql

import "testing"

func TestOwnedGTIDsAreParsed(t *testing.T) {
	const a, b = "11111111-1111-1111-1111-111111111111", "22222222-2222-2222-2222-222222222222"
	for text, want := range map[string]string{
		"":                               "",
		a + ":8#12:7#9":                  a + ":7-8",
		a + ":7#9" + b + ":3#10":         a + ":7," + b + ":3",
		a + ":7#9,\n" + a + ":tag:3#100": a + ":7:tag:3",
	} {
		if got, err := parseOwned(text); err != nil || got.String() != want {
			t.Errorf("%q: got %s (%v), want %s", text, got, err, want)
		}
	}
}
