package builtin

import (
	"context"
	"encoding/json"
	"slices"

	"cnmsql.co/operator/internal/mysql/grantsql"
)

// strandedAfter is how many checks in a row must find that members cannot log in before the server is restarted.
const strandedAfter = 3

// checkNonMember repairs a server that cannot join its replication group because the members cannot log in to it, for
// example after it missed a password rotation. The primary's change would reach it only once it has joined. It reports
// whether the server is in that state.
func (w *watch) checkNonMember(ctx context.Context, all []Account) bool {
	fault, password := w.rejectsMembers(ctx, all[1])
	if fault == "" {
		w.stranded = 0
		return false
	}
	if w.stranded++; w.stranded < strandedAfter {
		return true
	}
	w.found([]string{all[1].User + " " + fault})
	repaired := slices.Clone(all)
	repaired[1].Password = password
	if w.o.Running() && w.schedule(repaired) {
		w.o.Log.Info("restarting mysqld so that the members of its group can log in")
		w.o.Restart(stopTime)
	}
	return true
}

// rejectsMembers returns what is wrong with the replication account of a server outside its group, and the members'
// password. The fault is empty if nothing is, or if that is not known.
func (w *watch) rejectsMembers(ctx context.Context, a Account) (fault, password string) {
	if w.o.Outside == nil {
		return "", ""
	}
	var outside bool
	if a.Password, outside = w.o.Outside(); !outside || a.Validate() != nil {
		return "", ""
	}
	row, err := w.o.Server.Account(ctx, a.User, a.host())
	if err != nil {
		return "", "" // the regular check reports it
	}
	f := judge(&w.o.Server.Dialect().Accounts, a, row)
	if f.fault == "" && !accepts(row, a.Password) {
		f.fault = "has another password than the members of the group use"
	}
	return f.fault, a.Password
}

// accepts reports whether the password is an account's current or retained one.
func accepts(row map[string]string, password string) bool {
	var attributes struct {
		Retained string `json:"additional_password"`
	}
	_ = json.Unmarshal([]byte(row["User_attributes"]), &attributes) // most accounts have none
	return grantsql.MatchesPassword(row["plugin"], row["authentication_string"], password) ||
		grantsql.MatchesPassword(row["plugin"], attributes.Retained, password)
}
