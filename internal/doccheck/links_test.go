package doccheck

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	link        = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	code        = regexp.MustCompile("`[^`\n]*`")
	heading     = regexp.MustCompile(`(?m)^#+ +(.+)$`)
	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

// Every page is in the table of contents, and every relative link has a target.
func TestLinksResolve(t *testing.T) {
	pages := glob(t, "*.md", "*/*.md", "internals/adr/*.md", "../*.md", "../e2e/lab/README.md", "../controllers/README.md")
	contents := read(t, "README.md")
	for _, page := range pages {
		text := read(t, page)
		for _, m := range link.FindAllStringSubmatch(code.ReplaceAllString(text, ""), -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			path, fragment, _ := strings.Cut(m[1], "#")
			to := page
			if path != "" {
				to = filepath.Join(filepath.Dir(page), path)
			}
			if _, err := os.Stat(inManual(to)); err != nil {
				t.Errorf("%s: the link %s is broken", page, m[1])
			} else if fragment != "" && !anchors(read(t, to))[fragment] {
				t.Errorf("%s: %s has no heading #%s", page, m[1], fragment)
			}
		}
	}
	for _, page := range glob(t, "*.md", "*/*.md") {
		if page != "README.md" && !strings.Contains(contents, "("+page+")") {
			t.Errorf("README.md does not list %s", page)
		}
	}
}

// anchors are the names that GitHub gives to the headings of a page.
func anchors(text string) map[string]bool {
	out := map[string]bool{}
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		out[anchor(m[1])] = true
	}
	return out
}

func anchor(title string) string {
	name := strings.ToLower(link.ReplaceAllString(title, "]"))
	return strings.ReplaceAll(notInAnchor.ReplaceAllString(name, ""), " ", "-")
}

// inManual resolves a path against docs. glob, read and write take such paths.
func inManual(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join("../../docs", path)
}

func glob(t *testing.T, patterns ...string) []string {
	t.Helper()
	var out []string
	for _, pattern := range patterns {
		found, err := filepath.Glob(inManual(pattern))
		if err != nil || len(found) == 0 {
			t.Fatalf("%s: %d files, %v", pattern, len(found), err)
		}
		for _, path := range found {
			relative, err := filepath.Rel(inManual("."), path)
			must(t, err)
			out = append(out, relative)
		}
	}
	return out
}

func read(t *testing.T, path string) string {
	t.Helper()
	raw, err := os.ReadFile(inManual(path))
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}
