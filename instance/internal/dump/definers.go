package dump

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// withMissingDefiners reports each definer that the target lacks, and provides it as a locked account while create runs.
// The server refuses to create a view on another view or a function whose definer does not exist.
func (c *copier) withMissingDefiners(ctx context.Context, create func() error) error {
	existing, err := listAccounts(ctx, c.target, c.dialect)
	if err != nil {
		return err
	}
	exists := map[string]bool{}
	for _, a := range existing {
		exists[a.user+"@"+a.host] = true
	}
	var temporary []string
	for _, o := range c.catalog.objects {
		if exists[o.definer] || exists[o.definer+"@"] {
			continue
		}
		c.skip(Skipped{SkippedDefiner, o.String(), "its definer " + o.definer + " was not copied; create that account after the promotion"})
		if at := strings.LastIndexByte(o.definer, '@'); (o.kind == kindView || o.kind == kindFunction) && at > 0 && at < len(o.definer)-1 {
			temporary = append(temporary, account{user: o.definer[:at], host: o.definer[at+1:]}.String())
		}
	}
	if len(temporary) == 0 {
		return create()
	}
	slices.Sort(temporary)
	list := strings.Join(slices.Compact(temporary), ", ")
	if err := c.target.exec(ctx, "CREATE USER "+list+" ACCOUNT LOCK", "GRANT SELECT, EXECUTE ON *.* TO "+list); err != nil {
		return fmt.Errorf("creating the temporary definers %s: %w", list, err)
	}
	if err := create(); err != nil {
		return err
	}
	if err := c.target.exec(ctx, "DROP USER "+list); err != nil {
		return fmt.Errorf("dropping the temporary definers %s: %w", list, err)
	}
	return nil
}
