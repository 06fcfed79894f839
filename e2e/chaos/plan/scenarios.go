package plan

import "time"

// The kinds of Scenarios. Each has a round to itself, so no seed draws them and Kinds does not have them.
const (
	CutReader      Kind = "cut-reader"       // the primary's node is partitioned, and its clients only read
	CancelThenLose Kind = "cancel-then-lose" // no replica receives while clients cancel; then the primary's node is lost
	APIAfterNode   Kind = "api-after-node"   // a replica's node is lost, and the API server hangs at the end
)

// Scenarios returns the faults that random rounds hardly ever produce, or hide. They are the same for every seed.
func Scenarios() []Fault {
	return []Fault{
		{Kind: CutReader, Target: Primary, For: 45 * time.Second, UntilWrites: true},
		// Writes need not resume: a failover must wait for a primary that is known to have commits alone.
		{Kind: CancelThenLose, Target: Primary, For: 35 * time.Second},
		{Kind: APIAfterNode, Target: First, For: 90 * time.Second, UntilWrites: true},
	}
}
