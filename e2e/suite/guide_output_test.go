package suite

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
)

// varyingValues are all that may differ between a page and the lab. They are masked in this order.
var varyingValues = []struct {
	pattern *regexp.Regexp
	mask    string
}{
	{regexp.MustCompile(`\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b`), "<uuid>"},
	{regexp.MustCompile(`<uuid>:\d+`), "<gtid>"},
	{regexp.MustCompile(`\bshop-auto-[0-9a-f]{10}\b`), "<automatic backup>"},
	{regexp.MustCompile(`\bshop(-undo)?-\d{8}-\d{6}\b`), "<restore>"},
	{regexp.MustCompile(`\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z`), "<time>"},
	{regexp.MustCompile(`\b((\d+(\.\d+)?(ms|[dhms]))+|\d+ s)\b`), "<duration>"},
	{regexp.MustCompile(`\b\d+(\.\d+){3}\b`), "<address>"},
	{regexp.MustCompile(`\b\d+(\.\d+)? ([KMGT]i)?B\b`), "<size>"},
	{regexp.MustCompile(`\bn\d\b`), "<node>"},
	{regexp.MustCompile(`\bSession \d+`), "Session <id>"},
	// The lab has the patch version that Debian had when it was built. The series must match.
	{regexp.MustCompile(`^(\d+\.\d+)\.\d+\S*$`), "${1}.<patch>"},
}

// masked returns a text with single spaces, and without its varyingValues.
func masked(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	for _, v := range varyingValues {
		text = v.pattern.ReplaceAllString(text, v.mask)
	}
	return text
}

// outputMatches reports whether a whole output equals the one shown, once both are masked. "…" in the one shown stands
// for any text.
func outputMatches(shown, got string) bool {
	parts := strings.Split(shown, "…")
	for n, part := range parts {
		parts[n] = regexp.QuoteMeta(masked(part))
	}
	pattern := regexp.MustCompile("^" + strings.Join(parts, ".*") + "$")
	return pattern.MatchString(masked(got)) || pattern.MatchString(masked(warningsFirst(got)))
}

// shows reports whether the page shows an output. With anyPrimary the instances may swap names, but each keeps one name
// throughout the output.
func (s guideStep) shows(got string) bool {
	orders := []string{"123"}
	if s.anyPrimary {
		orders = append(orders, "132", "213", "231", "312", "321")
	}
	return slices.ContainsFunc(orders, func(to string) bool {
		swap := strings.NewReplacer("shop-1", "shop-"+to[:1], "shop-2", "shop-"+to[1:2], "shop-3", "shop-"+to[2:])
		return outputMatches(swap.Replace(s.Output), got)
	})
}

var warningLine = regexp.MustCompile(`(?m)^Warning: .*\n`)

// warningsFirst returns an output in the order of a terminal. A page's run collects standard error last.
func warningsFirst(output string) string {
	return strings.Join(warningLine.FindAllString(output, -1), "") + warningLine.ReplaceAllString(output, "")
}

func TestAGuideOutputMayElideAWarningButNotOmitIt(t *testing.T) {
	const got = "upgrade requested\nWarning: the next apply undoes this\n"
	g := NewWithT(t)
	g.Expect(outputMatches("…\nupgrade requested", got)).To(BeTrue())
	g.Expect(outputMatches("upgrade requested", got)).To(BeFalse())
}

func TestAGuideOutputIsComparedWholeButForElisions(t *testing.T) {
	const got = "shop-1  is ready after 1m3s\nsize: 1.5 MiB\ndone\n"
	for shown, want := range map[string]bool{
		"shop-1 is ready after 4s\nsize: 900 KiB\ndone": true,
		"shop-1 is ready …\ndone":                       true,
		"…\ndone":                                       true,
		"shop-1 is not ready …":                         false,
		"shop-1 is ready after 4s\ndone":                false,
		"shop-1 is ready after 4s":                      false,
		"done":                                          false,
		"… done … ready …":                              false,
	} {
		NewWithT(t).Expect(outputMatches(shown, got)).To(Equal(want), shown)
	}
}

func TestAGuideOutputVariesInTimesIDsAddressesAndSizesButNotInCounts(t *testing.T) {
	for _, tc := range []struct {
		shown, got string
		want       bool
	}{
		{"Instances: 3 of 3 ready", "Instances: 0 of 3 ready", false},
		{"prod shop Ready 3/3", "prod shop Ready 1/3", false},
		{"mysql_up 1", "mysql_up 0", false},
		{"tables: 1, rows: 3", "tables: 1, rows: 0", false},
		{"3 of 3 volumes have 30Gi", "3 of 3 volumes have 20Gi", false},
		{"image docker.io/library/mysql:9.7", "image docker.io/library/mysql:8.4", false},
		{"9.7.4-2", "8.4.2", false},
		{"shop-2 is the primary", "shop-1 is the primary", false},
		{"yes 0 0s Running", "yes 250 0s Running", false},
		{"9.7.4-2", "9.7.5-1+b1\n", true},
		{"yes 0 3.552s Running 33s n3", "yes 0 12ms Running 2m5s n1", true},
		{"in 2 s; 1.7 MiB", "in 14 s; 980 B", true},
		{"10.96.112.193 <none> 3306/TCP 79s", "10.96.0.7 <none> 3306/TCP 12m", true},
		{"shop-auto-97ca30aa63 82f44461-6c3a-4c48-a3ac-cdaa1991b29d", "shop-auto-012345678d d2dd5e6d-bd6d-41ea-b274-8e8dfeeaedee", true},
		{"b502623e-0547-11f2-9573-86e8eb8ff1c3:26", "3e11fa47-71ca-11e1-9e33-c80aa9429562:131", true},
		{"Restore shop-20261231-182858 as of 2026-12-31T18:28:27.149687Z", "Restore shop-20270103-010203 as of 2027-01-03T01:02:00Z", true},
	} {
		if got := outputMatches(tc.shown, tc.got); got != tc.want {
			t.Errorf("the page shows %q and the output is %q: got a match %t, want %t", tc.shown, tc.got, got, tc.want)
		}
	}
}

func TestInstancesSwapNamesOnlyAfterTheOperatorHasChosenAPrimary(t *testing.T) {
	g := NewWithT(t)
	s := guideStep{pageExample: pageExample{Output: "shop-1 would be promoted if shop-2 fails: shop-1 elected"}}
	const swapped = "shop-3 would be promoted if shop-1 fails: shop-3 elected"
	g.Expect(s.shows(swapped)).To(BeFalse())
	s.anyPrimary = true
	g.Expect(s.shows(swapped)).To(BeTrue())
	g.Expect(s.shows("shop-3 would be promoted if shop-3 fails: shop-3 elected")).To(BeFalse())
	g.Expect(s.shows("shop-3 would be promoted if shop-1 fails: shop-2 elected")).To(BeFalse())
}
