package provision

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/file"
	"cnmsql.co/operator/instance/mysqld"
)

// bootstrap initializes a server whose system tables come from scripts in the image. The accounts are created in the
// same run, so no server ever listens with the default ones.
func (p Plan) bootstrap(ctx context.Context, c mysqld.Command, accounts string) error {
	tools := p.Dialect.DataTools()
	system, err := systemScript(tools, baseDir(c.Args))
	if err != nil {
		return err
	}
	script, err := file.InMemory(system + accounts)
	if err != nil {
		return err
	}
	defer script.Close()
	c.Args, c.Stdin = slices.Concat(c.Args, tools.Bootstrap), script
	return p.runToEnd(ctx, c)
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
