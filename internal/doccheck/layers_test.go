package doccheck

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// subjects returns the folders of instance in the order of architecture.md.
func subjects(t *testing.T) (names []string) {
	t.Helper()
	_, passage, _ := strings.Cut(read(t, "internals/architecture.md"), "\n### The instance manager\n")
	passage, _, _ = strings.Cut(passage, "\n#")
	for _, row := range regexp.MustCompile(`(?m)^\| \[(\w+)\]`).FindAllStringSubmatch(passage, -1) {
		names = append(names, row[1])
	}
	return names
}

// subjectOf returns the folder of instance that has a package, or "".
func subjectOf(path string) string {
	rest, _ := strings.CutPrefix(path, module+"instance/")
	if subject, _, _ := strings.Cut(rest, "/"); rest != path {
		return subject
	}
	return ""
}

func TestTheSubjectsOfTheInstanceImportInOneDirection(t *testing.T) {
	order := append(subjects(t), "testing")
	for path, p := range list(t) {
		from := subjectOf(path)
		if from == "" {
			continue
		}
		if !slices.Contains(order, from) {
			t.Errorf("architecture.md lacks the subject of %s", path)
		}
		for _, i := range p.Imports {
			if to := subjectOf(i); slices.Index(order, to) > slices.Index(order, from) || from == "backup" && to == "config" {
				t.Errorf("%s imports %s", path, i)
			}
		}
	}
}

func TestNoComponentHasAnInternalFolder(t *testing.T) {
	for path := range list(t) {
		folders := strings.Split(strings.TrimPrefix(path, module), "/")
		if slices.Contains([]string{"controllers", "instance", "plugin", "webhooks"}, folders[0]) && slices.Contains(folders, "internal") {
			t.Errorf("%s: move it to its subject, or to the top-level internal", path)
		}
	}
}

// The operator and the plugin use the top-level internal too, so it must not bring them an instance's processes.
func TestSharedPackagesImportOnlyPurePackagesOfTheInstance(t *testing.T) {
	allowed := purePackages(t)
	for path, p := range list(t) {
		if !within(path, module+"internal") {
			continue
		}
		for _, i := range p.Imports {
			if within(i, module+"instance") && !slices.Contains(allowed, strings.TrimPrefix(i, module)) {
				t.Errorf("%s imports %s", path, i)
			}
		}
	}
}
