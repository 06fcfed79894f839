package reload

import (
	"maps"
	"strings"
	"testing"
)

const sampleListing = `Usage: mysqld [OPTIONS]
  -a, --ansi          Use ANSI SQL syntax instead of MySQL syntax. This mode
                      --not-an-option
  --back-log=#        The number of outstanding connection requests

Variables (--variable-name=value)
and boolean options {FALSE|TRUE}                             Value (after reading options)
------------------------------------------------------------ -------------
back-log                                                     151
init-connect                                                 SET @a = "x  y"
init-replica                                                 
performance-schema-consumer-events-transactions-history-long FALSE
twice                                                        1
twice                                                        2

To see what values a running MySQL server is using, type
'mysqladmin variables' instead of 'mysqld --verbose --help'.`

func TestAListingHasTheOptionsAndTheirValues(t *testing.T) {
	l, err := parseListing(sampleListing)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		"back_log": "151", "init_connect": `SET @a = "x  y"`, "init_replica": "", "twice": "1\n2",
		"performance_schema_consumer_events_transactions_history_long": "FALSE",
	}
	if !maps.Equal(l.Values, want) {
		t.Errorf("values: %q", l.Values)
	}
	if !l.Options["ansi"] || len(l.Options) != len(want)+1 {
		t.Errorf("options: %v", l.Options)
	}
}

func TestATruncatedListingIsAnError(t *testing.T) {
	text, _, _ := strings.Cut(sampleListing, "To see")
	if _, err := parseListing(text); err == nil {
		t.Error("no error")
	}
}

// Whatever mysqld prints, a value becomes a keyword, a number or one string literal.
func FuzzParseListing(f *testing.F) {
	f.Add(sampleListing, "1")
	f.Add(strings.Replace(sampleListing, "151", `1', read_only = '\`, 1), "ON")
	f.Fuzz(func(t *testing.T, text, running string) {
		l, _ := parseListing(text)
		for name, value := range l.Values {
			if !l.Options[name] || strings.ContainsAny(name, "-` ") {
				t.Fatalf("name %q", name)
			}
			literal := assign(name, value, running).literal
			if number.MatchString(literal) || literal == "ON" || literal == "OFF" || literal == "DEFAULT" {
				continue
			}
			inner := strings.NewReplacer(`\\`, "", "''", "").Replace(literal[1 : len(literal)-1])
			if literal[0] != '\'' || literal[len(literal)-1] != '\'' || strings.Contains(inner, "'") || strings.HasSuffix(inner, `\`) {
				t.Fatalf("%q becomes %s", value, literal)
			}
		}
	})
}
