package view

import (
	"fmt"
	"strings"
)

// keylessText lists the large tables without a key. The statements are not fitted to the screen, which could change a
// quoted name.
func (s Status) keylessText(on Screen) string {
	k := s.Keyless
	if k == nil || len(k.Tables) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString(on.Fit("\nLarge tables without a primary key\n" +
		"  Replicas may scan such a table for each updated or deleted row, which delays a failover. " +
		"The statements add a key. They rebuild the table and block its writes meanwhile. " +
		"Run them as shown: without the ORDER BY, replicas can number the rows differently.\n"))
	if s.followsSource() {
		b.WriteString("  This is a replica cluster: run them on its source.\n")
	}
	for _, t := range k.Tables {
		b.WriteString(on.Fit(fmt.Sprintf("  %s, about %d rows\n", t.Table, t.Rows)))
		for _, statement := range t.Statements {
			fmt.Fprintf(&b, "    %s;\n", statement)
		}
		if len(t.Statements) == 0 {
			b.WriteString(on.Fit("    its definition could not be read, as during DDL\n"))
		}
	}
	if k.More {
		b.WriteString("  (only the largest are listed)\n")
	}
	return b.String()
}
