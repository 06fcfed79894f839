package warmup

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// dialect is how a flavor lists the indexes in its buffer pool.
type dialect struct {
	// affordable returns 1 if the server is small enough for cached.
	affordable string
	// cached returns a table's internal name, an index name and a number of pages.
	cached string
	// table matches an internal name, and captures the schema, the table and the partition. unquote decodes each.
	table     *regexp.Regexp
	unquote   *strings.Replacer
	timeLimit func(time.Duration) string
}

// MySQL counts the cached pages of each index, except in partitioned tables. Naming the indexes opens every table.
var mysqlDialect = dialect{
	affordable: "SELECT COUNT(*) <= 10000 FROM (SELECT 1 FROM information_schema.INNODB_TABLESPACES_BRIEF LIMIT 10001) t",
	cached: `SELECT s.NAME, i.NAME, c.N_CACHED_PAGES FROM information_schema.INNODB_CACHED_INDEXES c
		JOIN information_schema.INNODB_INDEXES i ON i.INDEX_ID = c.INDEX_ID AND i.SPACE = c.SPACE_ID
		JOIN information_schema.INNODB_TABLESPACES_BRIEF s ON s.SPACE = c.SPACE_ID`,
	table:     regexp.MustCompile(`(?s)^([^/]+)/(.+)()$`),
	unquote:   strings.NewReplacer(),
	timeLimit: func(d time.Duration) string { return fmt.Sprintf("max_execution_time = %d", d.Milliseconds()) },
}

// MariaDB has to list every page. INNODB_BUFFER_PAGE releases the pool's mutex after each 10,000, whereas
// INNODB_BUFFER_PAGE_LRU would hold it throughout.
var mariadbDialect = dialect{
	affordable: "SELECT @@global.innodb_buffer_pool_size DIV @@global.innodb_page_size <= 2097152",
	cached: `SELECT TABLE_NAME, INDEX_NAME, COUNT(*) FROM information_schema.INNODB_BUFFER_PAGE
		WHERE TABLE_NAME IS NOT NULL AND INDEX_NAME IS NOT NULL GROUP BY BINARY TABLE_NAME, INDEX_NAME`,
	table:     regexp.MustCompile("^" + quotedName + `\.` + quotedName + `(?: /\* \S+ ` + quotedName + ` \*/)?$`),
	unquote:   strings.NewReplacer("``", "`"),
	timeLimit: func(d time.Duration) string { return fmt.Sprintf("max_statement_time = %g", d.Seconds()) },
}

const quotedName = "`((?:[^`]|``)+)`"

func (s Server) sql() *dialect {
	if s.Dialect.IsMariaDB() {
		return &mariadbDialect
	}
	return &mysqlDialect
}
