package cmd

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	api "cnmsql.co/operator/api/v1alpha1"
)

// accountFlags are the flags that describe an account.
type accountFlags struct {
	options api.AccountOptions
	grants  []string
	secret  string
}

func (f *accountFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.options.Host, "host", api.AnyHost, "host pattern of the account")
	flags.StringArrayVar(&f.grants, "grant", nil, "privileges and their target, such as SELECT,INSERT:shop.* (repeatable); SELECT on *.* also reads all password hashes")
	flags.StringVar(&f.secret, "password-secret", "", "Secret with the password, as NAME or NAME/KEY (default: generated)")
	flags.BoolVar(&f.options.Superuser, "superuser", false, "grant all privileges")
	flags.Int32Var(&f.options.MaxUserConnections, "max-connections", 0, "limit of simultaneous connections")
}

// grantSeparator ends the privileges of --grant: a colon, or ON as in SQL.
var grantSeparator = regexp.MustCompile(`(?i):|\s+on\s+`)

// parse returns the options and grants. Admission checks the names of privileges and targets.
func (f *accountFlags) parse() (api.AccountOptions, []api.Grant, error) {
	options := f.options
	if f.secret != "" {
		name, key, hasKey := strings.Cut(f.secret, "/")
		if !hasKey {
			key = api.SecretKeyPassword
		}
		if name == "" || key == "" {
			return options, nil, fmt.Errorf("--password-secret %s: expected NAME or NAME/KEY", f.secret)
		}
		options.PasswordSecret = &api.SecretKeySelector{Name: name, Key: key}
	}
	var grants []api.Grant
	for _, text := range f.grants {
		parts := grantSeparator.Split(text, 2)
		if len(parts) != 2 || strings.TrimSpace(parts[0]) == "" || strings.TrimSpace(parts[1]) == "" {
			return options, nil, fmt.Errorf("--grant %s: expected privileges and a target, such as SELECT,INSERT:shop.*", text)
		}
		g := api.Grant{On: strings.TrimSpace(parts[1])}
		for privilege := range strings.SplitSeq(parts[0], ",") {
			g.Privileges = append(g.Privileges, strings.TrimSpace(privilege))
		}
		grants = append(grants, g)
	}
	return options, grants, nil
}

// describeGrants is the grants in one cell of a table.
func describeGrants(o api.AccountOptions, grants []api.Grant) string {
	if o.Superuser {
		return "superuser"
	}
	parts := make([]string, 0, len(grants))
	for _, g := range grants {
		on := g.Target()
		if on == "" {
			on = "*.*"
		}
		parts = append(parts, strings.Join(g.Privileges, ",")+":"+on)
	}
	if len(parts) == 0 {
		return "none"
	}
	return strings.Join(parts, " ")
}
