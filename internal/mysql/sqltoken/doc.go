// Package sqltoken is the lexer for the SQL of MySQL and MariaDB. No other package knows where quotes and comments end.
//
// A [Reader] parses the head of a statement, a [Pattern] finds clauses anywhere in one, and a [Lexer] follows text that
// arrives in pieces. All accept any bytes, including invalid and truncated SQL. They assume a character set in which
// ASCII bytes stand for themselves, such as UTF-8 or Latin-1.
//
// The package is pure, and imports only the standard library.
package sqltoken
