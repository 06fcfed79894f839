package tablecompare

import (
	"cmp"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// convertedTime is what MariaDB 11 prints before a string that it has compared with a TIMESTAMP.
const convertedTime = "TIMESTAMP/*WITH LOCAL TIME ZONE*/"

var synonyms = map[string]string{"utf8": "utf8mb3", "lcase": "lower", "ucase": "upper", "substring": "substr", "octet_length": "length"}

// canonical returns the tokens of an expression without what a server changes when it parses and prints it again: white
// space, the case of keywords, the form of quotes, and the character set before a string.
func canonical(expression string) (tokens []string) {
	expression = strings.ReplaceAll(expression, convertedTime, "")
	for r := (sqltoken.Mode{}).Reader(expression); !r.Done(); {
		t := r.Token
		r.Advance()
		switch word := strings.ToLower(t.Text); {
		case t.Kind == sqltoken.String:
			tokens = append(tokens, "'"+t.Value())
		case t.Kind == sqltoken.QuotedName:
			tokens = append(tokens, t.Value())
		case word[0] == '_' && word != "_binary" && r.Kind == sqltoken.String:
		default:
			tokens = append(tokens, cmp.Or(synonyms[word], strings.Replace(word, "utf8_", "utf8mb3_", 1)))
		}
	}
	return tokens
}

// rewritten are the sequences that one series prints and another does not: isnull(a) becomes (a is null), a condition
// a becomes (0 <> a), and not(a in (...)) becomes a in (...) is false.
var rewritten = [][]string{
	{"0", "<", ">"}, {"0", "="}, {"is", "null"}, {"is", "false"}, {"is", "true"}, {"isnull"}, {"not"}, {"!"},
	{"regexp_like"}, {"regexp"}, {"("}, {")"}, {","},
}

// outline returns the part of an expression that all series print alike. Expressions with different outlines differ; those
// with the same outline may.
func outline(expression string) (kept []string) {
	for tokens := canonical(expression); len(tokens) > 0; {
		switch i := slices.IndexFunc(rewritten, func(s []string) bool { return slices.Equal(s, tokens[:min(len(s), len(tokens))]) }); {
		case i >= 0:
			tokens = tokens[len(rewritten[i]):]
		case len(tokens) > 1 && (tokens[0] == "charset" || tokens[0] == "using" && tokens[1] != "("):
			tokens = tokens[2:]
		case tokens[0] == "convert":
			tokens = tokens[1:]
		default:
			kept, tokens = append(kept, tokens[0]), tokens[1:]
		}
	}
	return kept
}
