package randompassword

import (
	"regexp"
	"testing"
)

func TestEveryPasswordIsNewAndHasSixOfEachClass(t *testing.T) {
	seen := map[string]bool{}
	for _, pattern := range []string{`^[A-Za-z][-\w]{31}$`, `([A-Z].*){6}`, `([a-z].*){6}`, `(\d.*){6}`, `([-_].*){6}`} {
		rule := regexp.MustCompile(pattern)
		for range 200 {
			p := New()
			if seen[p] || !rule.MatchString(p) {
				t.Fatalf("the password %q is repeated, or does not match %s", p, pattern)
			}
			seen[p] = true
		}
	}
}
