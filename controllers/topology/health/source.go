package health

import (
	"strings"

	"cnmsql.co/operator/internal/protocol"
)

// maxSourceProblem bounds the text of one problem, so that all of them fit into a condition's message.
const maxSourceProblem = 2000

// DescribeSourceProblems joins the messages of all problems with a replica cluster's source.
func DescribeSourceProblems(problems []protocol.SourceProblem) string {
	all := make([]string, 0, len(problems))
	for _, problem := range problems {
		text := strings.TrimSuffix(problem.Message, ".") // more clauses may follow
		if len(text) > maxSourceProblem {
			text = strings.ToValidUTF8(text[:maxSourceProblem], "") + "…"
		}
		all = append(all, text)
	}
	// A message that ends with an SQL statement has its own semicolon.
	for i := range max(len(all)-1, 0) {
		all[i] = strings.TrimSuffix(all[i], ";")
	}
	return strings.Join(all, "; ")
}
