// Package grants validates declared accounts and parses grants, both as users declare them and as SHOW GRANTS prints
// them. The admission webhooks and the instance manager apply the same rules through it.
//
// The package is pure. Its parsers accept any text and never panic. Error messages are predicates, such as "must not be
// empty", and never contain a password.
//
// The rules prevent accidents and are no security boundary: an account with INSERT on *.* can write the grant tables.
package grants
