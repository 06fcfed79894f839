package replicacluster

import (
	"context"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

// AnnotationLeftOut on the primary Lease has the Cluster's UID, and then a line for each thing that replication has
// skipped. It is written first, so that neither a crash nor a failover hides a skip.
const AnnotationLeftOut = "mysql.cnmsql.co/left-out"

// LeftOut returns protocol.Following.LeftOut.
func (c *Connection) LeftOut() string {
	if lease := c.o.Lease; lease != nil {
		if list, own := strings.CutPrefix(lease.Recorded(AnnotationLeftOut), lease.ClusterUID()+"\n"); own {
			return list
		}
	}
	return ""
}

func (c *Connection) noteLeftOut(ctx context.Context, lines string) error {
	c.o.Log.Info("skipping a change of the source", "what", lines)
	before := c.LeftOut()
	list := hosted.AddLeftOut(before, lines)
	if c.o.Lease == nil || list == before {
		return nil
	}
	return c.o.Lease.Record(ctx, AnnotationLeftOut, c.o.Lease.ClusterUID()+"\n"+list)
}

func describeIgnored(names []string) (lines string) {
	for _, name := range names {
		lines += "Not applied: changes to " + qualified(name) + "\n"
	}
	return lines
}

func qualified(name string) string { return hosted.Schema + "." + flavor.Identifier(name) }

func (f *Follower) leftOut() string {
	for _, feed := range f.o.Feeds {
		if c, ok := feed.(*Connection); ok {
			return c.LeftOut()
		}
	}
	return ""
}
