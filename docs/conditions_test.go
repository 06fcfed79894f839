package docs

import (
	"go/ast"
	"go/token"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// commentSubject matches the start of a constant's comment: "ReasonX: ", "ConditionX is " or "ConditionX on a Backup: ".
var commentSubject = regexp.MustCompile(`^\w+(?::| is)? `)

// apiConstants maps the values of the API's string constants with a name prefix to their doc comments.
func apiConstants(t *testing.T, prefix string) map[string][]string {
	t.Helper()
	out := map[string][]string{}
	for _, file := range parseSources(t, token.NewFileSet(), "api/v1alpha1") {
		for _, decl := range file.Decls {
			group, ok := decl.(*ast.GenDecl)
			if !ok || group.Tok != token.CONST {
				continue
			}
			for _, spec := range group.Specs {
				name, value, doc := stringConstant(group, spec)
				if value == "" || !strings.HasPrefix(name, prefix) {
					continue
				}
				if !strings.HasPrefix(doc, name) {
					t.Errorf("%s needs a doc comment that starts with its name", name)
					continue
				}
				doc = commentSubject.ReplaceAllString(doc, "")
				out[value] = append(out[value], capitalize(doc))
			}
		}
	}
	if len(out) == 0 {
		t.Fatalf("no constant starts with %s", prefix)
	}
	return out
}

// stringConstant returns an empty value unless the constant is a string literal.
func stringConstant(group *ast.GenDecl, spec ast.Spec) (name, value, doc string) {
	v, ok := spec.(*ast.ValueSpec)
	if !ok || len(v.Values) != 1 {
		return "", "", ""
	}
	if literal, ok := v.Values[0].(*ast.BasicLit); ok && literal.Kind == token.STRING {
		value, _ = strconv.Unquote(literal.Value) // the parser has checked it
	}
	comment := v.Doc
	if !group.Lparen.IsValid() {
		comment = group.Doc
	}
	return v.Names[0].Name, value, strings.Join(strings.Fields(comment.Text()), " ")
}

// plainWord matches a first word that may be capitalized: not a field path or a program's name.
var plainWord = regexp.MustCompile(`^[a-z-]+[ ,]`)

func capitalize(text string) string {
	if !plainWord.MatchString(text) || strings.HasPrefix(text, "mysqld") || strings.HasPrefix(text, "cert-manager") {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// remedyLink links to the first section of the troubleshooting page that mentions a reason.
func remedyLink(troubleshooting, reason string) string {
	before, _, found := strings.Cut(troubleshooting, codeList(reason))
	if !found {
		return ""
	}
	headings := heading.FindAllStringSubmatch(before, -1)
	title := headings[len(headings)-1][1]
	return "[" + title + "](troubleshooting.md#" + anchor(title) + ")"
}

func TestTheConditionsPageListsEveryConditionReasonAndEvent(t *testing.T) {
	troubleshooting := read(t, "troubleshooting.md")
	for _, kind := range []string{"Condition", "Reason", "Event"} {
		meanings := apiConstants(t, kind)
		columns := []string{kind, "Meaning", "Remedy"}
		if kind == "Condition" {
			columns = columns[:2]
		}
		out := newTable(columns...)
		for _, value := range slices.Sorted(maps.Keys(meanings)) {
			cells := []string{codeList(value), strings.Join(meanings[value], " "), remedyLink(troubleshooting, value)}
			out.row(cells[:len(columns)]...)
		}
		generated(t, "conditions.md", strings.ToLower(kind)+"s", out.String())
	}
}

// Some constants have a value that differs from their Go name. Users see only the value.
func TestProseNamesReasonsByTheirValues(t *testing.T) {
	constant := regexp.MustCompile(`\b(?:Condition|Reason|Event|Phase)(\w+)(?: +\w+)? += "(\w+)"`)
	valueOf, values := map[string]string{}, map[string]bool{}
	for _, file := range glob(t, "../api/v1alpha1/*.go") {
		for _, m := range constant.FindAllStringSubmatch(read(t, file), -1) {
			valueOf[m[1]], values[m[2]] = m[2], true
		}
	}
	if len(values) == 0 {
		t.Fatal("found no constants")
	}
	for _, page := range append(glob(t, "*.md"), glob(t, "../*.md")...) {
		text := read(t, page)
		for name, value := range valueOf {
			if !values[name] && strings.Contains(text, codeList(name)) {
				t.Errorf("%s names %s, but its value is %s", page, name, value)
			}
		}
	}
}
