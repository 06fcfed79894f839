package dump

import (
	"context"
	"errors"
	"fmt"
	"strings"

	mysql "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/rehearsal"
	"cnmsql.co/operator/internal/text/shortlist"
)

// ErrIncompatible means that Copy refused the source before it loaded any rows, because of what the target lacks.
var ErrIncompatible = errors.New("definitions of the source do not work on this server")

// findings collects what does not work on a target, for Copy, Import and Rehearse.
type findings struct{ refused, warned refusals }

// rejection records that the server rejected a definition, and returns any other error.
func (r *refusals) rejection(user string, err error, remedy string) error {
	answer, ok := errors.AsType[*mysql.MySQLError](err)
	if !ok || !session.Rejected(err) || errors.Is(err, schema.ErrSchemaChanged) {
		return err
	}
	// A syntax error quotes the statement from where it stopped.
	message := answer.Message
	if _, near, found := strings.Cut(message, " near "); found && answer.Number == errno.Syntax {
		message = "it has no such syntax near " + strings.Join(strings.Fields(near), " ")
		remedy += ", or quote the name if it is a reserved word"
	}
	r.add(user, fmt.Sprintf("the server rejects its definition with error %d (%.200s)", answer.Number, message), remedy)
	return nil
}

func (f *findings) refuse(user string, err error) error {
	return f.refused.rejection(user, err, "change or drop it")
}

func (r *refusals) list() (all []rehearsal.Finding) {
	for _, reason := range r.reasons {
		all = append(all, rehearsal.Finding{Objects: r.users[reason], Fact: reason.fact, Remedy: reason.remedy})
	}
	return all
}

// summary fits in a condition's message.
func (r *refusals) summary() string {
	const mostReasons, mostUsers = 6, 4
	var sentences []string
	for _, f := range r.list() {
		sentences = append(sentences, f.Sentence(mostUsers))
	}
	return shortlist.Join(sentences, mostReasons, " ", " There are %d more problems.")
}

// compareLookups finds the names that the target resolves otherwise than the source did.
func (f *findings) compareLookups(ctx context.Context, target *session.Conn, objects []schema.Object, before schema.Lookups) error {
	after, err := schema.LookUp(ctx, target, objects)
	if err != nil {
		return err
	}
	f.compareImpliedCollations(objects, before, after)
	stored := map[schema.Name]bool{}
	for _, o := range objects {
		if o.Kind == schema.KindFunction {
			stored[schema.Name{Schema: o.Schema, Name: strings.ToUpper(o.Name.Name)}] = true
		}
	}
	for _, o := range objects {
		for _, r := range o.References() {
			switch fact, remedy := change(r, before, after[r.Query], stored[schema.Name{Schema: o.Schema, Name: r.Function}]); {
			case fact == "":
			case r.InString:
				f.warned.add(o.String(), fact, "if it runs that string as a statement, "+remedy)
			case r.Function == "" && o.Kind != schema.KindView && o.Kind != schema.KindTrigger:
				// Such a routine administers the server, and often has a branch for each version.
				f.warned.add(o.String(), fact, remedy)
			default:
				f.refused.add(o.String(), fact, remedy)
			}
		}
	}
	return nil
}

// change is empty if a reference means the same on the target. stored is whether a stored function has its name.
func change(r schema.Reference, before schema.Lookups, after schema.Resolution, stored bool) (fact, remedy string) {
	switch {
	case before.Had(r) && after == schema.Unresolved && !stored:
		return "the server has no " + r.What, "rewrite it without that, or drop it"
	case before.Had(r) && after == schema.OtherArguments:
		return "the server's " + r.What + " takes other arguments", "change the call"
	case stored && before[r.Query] == schema.Unresolved && (after == schema.Resolved || after == schema.OtherArguments):
		return "the server has its own " + r.What + ", which it would call instead of yours", "add the database's name to the call"
	}
	return "", ""
}

func openTable(ctx context.Context, s *session.Conn, name schema.Name) error {
	return s.Exec(ctx, "SELECT * FROM "+name.String()+" LIMIT 0")
}

// openView does not run its query, which may call functions and read tables even with LIMIT 0.
func openView(ctx context.Context, s *session.Conn, name schema.Name) error {
	if err := schema.PrepareOnly(ctx, s, "SELECT * FROM "+name.String()); !sqlconn.HasErrno(err, errno.TooManyStatements) {
		return err
	}
	return nil
}

func (f *findings) compareImpliedCollations(objects []schema.Object, before, after schema.Lookups) {
	was, asked := before[schema.ImpliedCollations]
	for _, o := range objects {
		if asked && was != after[schema.ImpliedCollations] && o.ImpliesCollation() {
			f.warned.add(o.String(), "it names a character set without COLLATE, which has another collation here, so comparisons change or fail with error 1267",
				`set loose_character_set_collations: "`+string(was)+`" in spec.mysql.parameters, or add COLLATE`)
		}
	}
}
