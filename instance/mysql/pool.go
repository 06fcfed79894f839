package mysql

import "database/sql"

// OpenPool returns a separate pool of the manager's account, for long reads that must not delay its other calls. The
// caller closes it.
func OpenPool(s *Server) *sql.DB { return open(s.o, false, s.login, nil) }
