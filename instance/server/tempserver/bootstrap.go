package tempserver

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// bootstrap initializes a server whose system tables come from scripts in the image. InitSQL creates the accounts in
// the same run, so no server ever listens with the default ones.
func bootstrap(ctx context.Context, o Options) error {
	tools := o.Dialect.DataTools()
	system, err := systemScript(tools, baseDir(o.Command.Args))
	if err != nil {
		return err
	}
	input, err := file.InMemory(system + script(o.InitSQL))
	if err != nil {
		return err
	}
	defer input.Close()
	o.Args, o.Command.Stdin, o.InitSQL = slices.Concat(o.Args, tools.Bootstrap), input, nil
	return runToEnd(ctx, o)
}

// baseDir is where the server with these arguments is installed.
func baseDir(args []string) string {
	for _, a := range slices.Backward(args) {
		if dir, ok := strings.CutPrefix(a, "--basedir="); ok {
			return dir
		}
	}
	return "/usr"
}

// systemScript joins the scripts that create the system tables.
func systemScript(tools *flavor.DataTools, base string) (string, error) {
	parts := []string{tools.Preamble}
	for _, pattern := range tools.Scripts {
		pattern = filepath.Join(base, pattern)
		found, err := filepath.Glob(pattern)
		if err != nil || len(found) == 0 {
			return "", fmt.Errorf("spec.imageName: the image has no file %s: use an image with the layout of the official one", pattern)
		}
		text, err := os.ReadFile(found[0])
		if err != nil {
			return "", fmt.Errorf("spec.imageName: %w", err)
		}
		parts = append(parts, string(text), "\n")
	}
	return strings.Join(parts, ""), nil
}
