package schema

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// localTimeMark precedes a constant that is compared with a TIMESTAMP. The server reads it in the time zone of the session
// that opens the table, and shows it in that of the session that asks.
const localTimeMark = "TIMESTAMP/*WITH LOCAL TIME ZONE*/"

// withoutLocalTimes removes those constants, which can differ between two readings of one definition.
func withoutLocalTimes(create string) string {
	parts := strings.Split(create, localTimeMark+"'")
	for i := 1; i < len(parts); i++ {
		_, parts[i], _ = strings.Cut(parts[i], "'")
	}
	return strings.Join(parts, "")
}

// showAsWritten returns a definition with its local times as the user wrote them. For that, the session itself must open
// the table. Handlers occupy the cached copies until it does, because FLUSH TABLES needs a privilege and blocks clients.
func (t *Table) showAsWritten(ctx context.Context, s *session.Conn) (create string, err error) {
	const mostCopies, opened = 10_000, "SHOW SESSION STATUS LIKE 'Opened_tables'"
	var release []string
	defer func() { err = cmp.Or(err, s.Exec(ctx, release...)) }()
	for n := range mostCopies {
		before, err := s.Row(ctx, opened)
		if err != nil {
			return "", err
		}
		if create, err = t.ShowCreate(ctx, s); err != nil {
			return "", err
		}
		if after, err := s.Row(ctx, opened); err != nil || !slices.Equal(before, after) {
			return create, err
		}
		alias := flavor.Identifier("copy" + strconv.Itoa(n))
		if err := s.Exec(ctx, "HANDLER "+t.String()+" OPEN AS "+alias); err != nil {
			return "", err
		}
		release = append(release, "HANDLER "+alias+" CLOSE")
	}
	return "", errors.New("the server has too many open copies of it; run FLUSH TABLES")
}

var (
	// notLocalConstant matches an expression that is computed for each row, or that states an instant.
	notLocalConstant = sqltoken.MustCompile(sqltoken.AnyName + `|@|\bunix_timestamp\(\)|\b(?:current_timestamp|cur(?:date|time)|sysdate|utc_\w+|rand|from_unixtime)\(`)
	anyCall          = sqltoken.MustCompile(`\(`)
)

// CheckConstantDefaults sets t.inexact if a default is a constant expression that depends on the time zone. The server
// computes it at each CREATE or ALTER TABLE, and no query returns the result.
func (t *Table) CheckConstantDefaults(ctx context.Context, s *session.Conn) error {
	for _, m := range AnyDefault.FindAll(t.Create) {
		c, _ := t.Column(Unquote(m[2]))
		value := UpTo(m[3], " ,")
		if !anyCall.Matches(value) || notLocalConstant.Matches(value) || !c.Timestamp() && !zoneFunction.Matches(value) {
			continue
		}
		own, err := ServerSettings(ctx, s)
		if own.Zone != "" {
			t.Inexact = "has a constant expression as the default of column " + c.Quoted() + ", whose time zone the server does not show (write it as a literal)"
		}
		return err
	}
	return nil
}
