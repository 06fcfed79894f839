package dump

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// succeededDigests lists the statements that have worked since the server started, the most frequent first. A digest has no
// literals. The rehearsal's own lookups run in information_schema.
const succeededDigests = "SELECT SCHEMA_NAME, DIGEST_TEXT FROM performance_schema.events_statements_summary_by_digest" +
	" WHERE COUNT_STAR > SUM_ERRORS AND NOT SCHEMA_NAME <=> 'information_schema' ORDER BY COUNT_STAR DESC LIMIT 10000"

// readCalls sets Calls from the statement digests, if the server has any.
func (o *outline) readCalls(ctx context.Context, s *session.Conn) error {
	digests, err := s.Rows(ctx, succeededDigests)
	if err != nil && !session.Rejected(err) {
		return fmt.Errorf("listing the statement digests: %w", err)
	}
	o.Calls = callers(digests)
	answers, err := schema.LookUpFunctions(ctx, s, slices.Collect(maps.Keys(o.Calls)))
	maps.DeleteFunc(o.Calls, func(function string, _ []string) bool { return answers[function] != schema.Resolved })
	return err
}

// callers returns the first statements that call each function, from rows of succeededDigests.
func callers(digests [][]string) map[string][]string {
	const mostStatements, longestText = 10, 200
	found := map[string][]string{}
	for _, row := range digests {
		database, text := row[0], row[1]
		statement := fmt.Sprintf("statement %.*q", longestText, text)
		if database != "" {
			statement += " in " + flavor.Identifier(database)
		}
		for _, r := range schema.References(text, sqltoken.Mode{}) {
			if known := found[r.Function]; r.Function != "" && len(known) < mostStatements && !slices.Contains(known, statement) {
				found[r.Function] = append(known, statement)
			}
		}
	}
	return found
}

// tryCalls warns of the statements that call a function which the target lacks. They do not block the upgrade, because a
// digest outlasts the application's fix.
func (r *rehearser) tryCalls(ctx context.Context) error {
	functions := slices.Sorted(maps.Keys(r.outline.Calls))
	answers, err := schema.LookUpFunctions(ctx, r.target, functions)
	if err != nil {
		return err
	}
	for _, function := range functions {
		if answers[function] != schema.Unresolved {
			continue
		}
		remedy := "change the application first"
		if schema.IsClassicHash(function) {
			remedy += ", or add component_classic_hashing to spec.mysql.components in the same edit as the image"
		}
		for _, statement := range r.outline.Calls[function] {
			r.warned.add(statement, "the server has no built-in function "+function+"()", remedy)
		}
	}
	return nil
}
