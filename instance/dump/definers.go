package dump

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
)

// withMissingDefiners reports each definer that the target lacks, and provides it as a locked account while create runs.
// The server refuses to create a view on another view or a function whose definer does not exist.
func (c *copier) withMissingDefiners(ctx context.Context, create func() error) error {
	existing, err := accountList(ctx, c.target, c.dialect)
	if err != nil {
		return err
	}
	exists := map[string]bool{}
	for _, a := range existing {
		exists[a.User+"@"+a.Host] = true
	}
	var temporary []string
	for _, o := range c.catalog.objects {
		if exists[o.Definer] || exists[o.Definer+"@"] {
			continue
		}
		c.skip(schema.Skipped{Kind: schema.SkippedDefiner, Name: o.String(), Reason: "its definer " + o.Definer + " does not exist here; create that account once the Cluster is writable"})
		if at := strings.LastIndexByte(o.Definer, '@'); (o.Kind == schema.KindView || o.Kind == schema.KindFunction) && at > 0 && at < len(o.Definer)-1 {
			temporary = append(temporary, storedAccount{User: o.Definer[:at], Host: o.Definer[at+1:]}.String())
		}
	}
	if len(temporary) == 0 {
		return create()
	}
	slices.Sort(temporary)
	list := strings.Join(slices.Compact(temporary), ", ")
	if err := c.target.Exec(ctx, "CREATE USER "+list+" ACCOUNT LOCK", "GRANT SELECT, EXECUTE ON *.* TO "+list); err != nil {
		return fmt.Errorf("creating the temporary definers %s: %w", list, err)
	}
	if err := create(); err != nil {
		return err
	}
	if err := c.target.Exec(ctx, "DROP USER "+list); err != nil {
		return fmt.Errorf("dropping the temporary definers %s: %w", list, err)
	}
	return nil
}
