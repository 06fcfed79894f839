package main

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"
)

// overheadLimit is how much longer writes may stop through -rw than in a bare group, for each of overheadWays.
const overheadLimit = 1200 * time.Millisecond

var overheadWays = []string{"switchover", "delete", "kill", "node"}

// printOverhead compares the medians of our group through its Service and of the bare group, for each way that both have.
func (t *table) printOverhead(out io.Writer) {
	w := tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
	heading := fmt.Sprintf("\nmedian\t%s, %s\t%s, %s\tdifference\tat most %s\n", productGroup, throughService, bareGroup, direct, overheadLimit)
	for _, way := range overheadWays {
		ours, bare := t.pauses[cell{way, throughService, productGroup}], t.pauses[cell{way, direct, bareGroup}]
		if len(ours) == 0 || len(bare) == 0 {
			continue
		}
		difference, verdict := median(ours)-median(bare), "met"
		if difference > overheadLimit {
			verdict = "missed"
		}
		_, _ = fmt.Fprintf(w, "%s%s\t%s\t%s\t%+.3f s\t%s\n", heading, way, seconds(median(ours)), seconds(median(bare)), difference.Seconds(), verdict)
		heading = ""
	}
	_ = w.Flush()
}
