// Package sqlscript splits an SQL script into statements the way the mysql client does: it knows quotes, comments,
// DELIMITER, USE without a delimiter, \g and \G. It does not parse SQL.
// It also locates the script that undoes an exact Restore.
//
// The Raw texts of all statements add up to the input, byte for byte.
//
// TestStatementsEndWhereTheRealClientEndsThem compares it with the clients of both flavors. It differs on purpose where
// a client would garble the script:
//   - A comment ends where the server ends it. The client misreads /*! and /*/ inside a comment, an optimizer hint of
//     several lines, and -- before a control character.
//   - Before a statement, -- begins a comment even without a space. MySQL's client sends that line to the server.
//   - DELIMITER also counts after another statement on its line.
//   - \g, \G and \d always count. MySQL 9 needs --commands for them.
//   - A dollar quote begins only after LANGUAGE ... AS, because MySQL 8.0 allows names such as $a$.
package sqlscript
