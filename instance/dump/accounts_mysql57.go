package dump

import (
	"context"
	"fmt"
	"strings"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// accounts57 replaces dialect.accounts.
const accounts57 = "SELECT User, Host, 0, 0 FROM mysql.user ORDER BY 1, 2"

// quoteNames57 quotes the account and its columns in its grants, where 5.7 shows them as they are.
func (a *storedAccount) quoteNames57(ctx context.Context, s *session.Conn) error {
	if !s.IsMySQL57() {
		return nil
	}
	columns, err := s.Rows(ctx, "SELECT Column_name FROM mysql.columns_priv WHERE User = "+flavor.Quote(a.User)+" AND Host = "+flavor.Quote(a.Host)+
		" ORDER BY LENGTH(Column_name) DESC")
	var pairs []string
	for _, c := range columns {
		for _, around := range []string{"(%s)", "(%s,", " %s,", " %s)"} {
			pairs = append(pairs, fmt.Sprintf(around, c[0]), fmt.Sprintf(around, flavor.Identifier(c[0])))
		}
	}
	quote := strings.NewReplacer(pairs...)
	for i, grant := range a.grants {
		if from, to := strings.Index(grant, "("), strings.Index(grant, " ON `"); 0 < from && from < to {
			grant = grant[:from] + quote.Replace(grant[from:to]) + grant[to:]
		}
		a.grants[i] = strings.Replace(grant, " TO '"+a.User+"'@'"+a.Host+"'", " TO "+a.String(), 1)
	}
	return err
}
