package schema

import (
	"context"
	"strings"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

var fulltextKey = sqltoken.MustCompile(`\n  FULLTEXT KEY ` + sqltoken.AnyName + ` (\([^)]*\))(.*)`)

// CheckStopwords sets t.doubt if a full-text index was built in a session without InnoDB's stopwords. No definition shows
// that. Searching for a stopword costs nothing unless the index has it, so the rare words come first.
func (t *Table) CheckStopwords(ctx context.Context, s *session.Conn) error {
	for _, key := range fulltextKey.FindAll(t.Create) {
		words := "www und about where when what who how will com from are was with this that for the"
		if strings.Contains(key[2], "ngram") {
			words = "by of be la de is it to at an in"
		}
		for word := range strings.FieldsSeq(words) {
			rows, err := s.Rows(ctx, "SELECT 1 FROM "+t.String()+" WHERE @@global.innodb_ft_enable_stopword AND @@global.innodb_ft_server_stopword_table IS NULL"+
				" AND MATCH "+key[1]+" AGAINST ('"+word+"' IN BOOLEAN MODE) LIMIT 1")
			if err != nil && !session.Rejected(err) {
				return err
			}
			if len(rows) > 0 {
				t.Doubt = strings.TrimPrefix(t.Doubt+", and has a full-text index with other stopwords than the server's, so a copy does not find '"+word+
					"': create that index again after SET innodb_ft_enable_stopword = OFF, or with your innodb_ft_user_stopword_table", ", and ")
				return nil
			}
		}
	}
	return nil
}
