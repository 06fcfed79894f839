package format_test

import (
	"testing"

	"cnmsql.co/operator/instance/backup/format"
)

func TestASourceIsOneBranchAcrossPromotionsAndDemotions(t *testing.T) {
	seeded := format.LineTimeline{{}}
	promoted := format.LineTimeline{{Generation: 2, ServerID: 101, Handoff: parse(t, "0-2-50")}}
	demoted := format.LineTimeline{promoted[0], {Handoff: parse(t, "0-101-70")}}
	undone := format.LineTimeline{{Generation: 2, ServerID: 101, Handoff: parse(t, "0-101-70")}}
	var archive format.LineTimeline
	previous := parse(t, "")
	for _, step := range []struct {
		cluster  format.LineTimeline
		position string
	}{
		{seeded, "0-1-40"},
		{seeded, "0-2-50"},
		{promoted, "0-2-50"},
		{promoted, "0-101-70"},
		{demoted, "0-101-70"},
		{undone, "0-101-70"},
		{append(undone[:1:1], demoted[1]), "0-1-90"},
	} {
		archive = archive.Resume(step.cluster)
		position := parse(t, step.position)
		executed := archive.Primary(position)
		if !executed.Contains(previous) {
			t.Fatalf("%s disowns %s", position, format.PositionText(previous.Minus(executed)))
		}
		if backup, target := archive.Backup(position, step.cluster), archive.History(position); !backup.Equal(executed) || !target.Equal(executed) {
			t.Fatalf("%s is %s in chunks, %s in a backup and %s as a target", position, executed, backup, target)
		}
		previous = executed
	}
}
