package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// exports is the compiler's export data of a module's public packages.
type exports struct {
	Module string
	// Packages is keyed by import path.
	Packages map[string][]byte
}

// baseline returns the export data of a released commit. It is cached per Go version, which determines the format.
func baseline(root, commit, cache string) (exports, error) {
	file := filepath.Join(cache, commit+"-"+runtime.Version()+".json")
	var e exports
	if raw, err := os.ReadFile(file); err == nil && json.Unmarshal(raw, &e) == nil && len(e.Packages) > 0 {
		return e, nil
	}
	// The checkout's versions of the dependencies are already compiled, which saves minutes. Their types are compared
	// by name only, so the versions do not affect the result.
	e, err := compileRelease(root, commit, "go.mod", "go.sum")
	if err != nil {
		if e, err = compileRelease(root, commit); err != nil {
			return e, fmt.Errorf("compiling the release %s: %w", commit, err)
		}
	}
	raw, err := json.Marshal(e)
	if err != nil {
		return e, err
	}
	if err := os.MkdirAll(cache, 0o750); err != nil {
		return e, err
	}
	return e, os.WriteFile(file, raw, 0o600) // a truncated file does not parse, and is written again
}

// compileRelease compiles a commit, with the named files taken from the checkout instead.
func compileRelease(root, commit string, fromCheckout ...string) (exports, error) {
	dir, err := os.MkdirTemp("", "apidiff")
	if err != nil {
		return exports{}, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if _, err := output(root, "compat/extract.sh", commit, dir); err != nil {
		return exports{}, err
	}
	for _, name := range fromCheckout {
		if _, err := output(root, "cp", name, dir); err != nil {
			return exports{}, err
		}
	}
	return compile(dir)
}

// compile builds the packages of the module in dir that another module can import.
func compile(dir string) (exports, error) {
	all, err := output(dir, "go", "list", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`, "./...")
	if err != nil {
		return exports{}, err
	}
	public := slices.DeleteFunc(strings.Fields(all), func(path string) bool { return strings.Contains(path+"/", "/internal/") })
	listed, err := output(dir, "go", append([]string{"list", "-trimpath", "-export", "-f", "{{.Module.Path}} {{.ImportPath}} {{.Export}}"}, public...)...)
	if err != nil {
		return exports{}, err
	}
	e := exports{Packages: map[string][]byte{}}
	for line := range strings.Lines(listed) {
		module, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		path, file, _ := strings.Cut(rest, " ")
		archive, err := os.ReadFile(file)
		if err != nil {
			return exports{}, fmt.Errorf("reading the export data of %s: %w", path, err)
		}
		e.Module, e.Packages[path] = module, firstMember(archive)
	}
	return e, nil
}

// firstMember cuts an ar archive after its first member, the export data. The object code that follows is much larger.
func firstMember(archive []byte) []byte {
	const sizeStart, sizeEnd, headerEnd = 56, 66, 68
	if len(archive) < headerEnd {
		return archive
	}
	size, err := strconv.Atoi(strings.TrimSpace(string(archive[sizeStart:sizeEnd])))
	if err != nil {
		return archive
	}
	return archive[:min(len(archive), headerEnd+size)]
}

func output(dir, name string, args ...string) (string, error) {
	var stderr bytes.Buffer
	c := exec.CommandContext(context.Background(), name, args...)
	c.Dir, c.Stderr = dir, &stderr
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", name, err, strings.TrimSpace(stderr.String()))
	}
	return string(out), nil
}
