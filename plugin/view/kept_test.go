package view

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestBothListsShowWhyEachBackupIsKept(t *testing.T) {
	var objects []api.Backup
	for _, s := range []api.BackupStatus{
		{BackupID: "b1"}, {BackupID: "b2", BaseBackupID: "b1", KeptAs: []string{"monthly", "yearly"}}, {BackupID: "b3"},
		{BackupID: "b4", DestinationPath: "s3://other/c1/uid/base/b4"},
	} {
		s.Phase, s.ArchiveID = api.BackupCompleted, "uid"
		objects = append(objects, api.Backup{Status: s})
	}
	stored := Catalog{Backups: []protocol.StoredBackup{
		{ID: "b1", Expired: true}, {ID: "b2", BaseID: "b1", Expired: true, KeptAs: []protocol.Tier{"monthly", "yearly"}}, {ID: "b3"},
	}}
	for _, text := range []string{NewBackups("", objects).Text(Screen{}), stored.Text(Screen{})} {
		NewWithT(t).Expect(text).To(MatchRegexp(`KEPT FOR.*\n *b1 .* differential .*\n *b2 .* monthly,yearly .*\n *b3 .* recovery window `))
		NewWithT(t).Expect(text).NotTo(MatchRegexp(`b4 .* recovery window`))
	}
}

func TestTheStoreListShowsTheLongTermBackupsOfOtherArchives(t *testing.T) {
	c := Catalog{Others: []protocol.CatalogAnswer{{ArchiveID: "first", Backups: []protocol.StoredBackup{{ID: "b1", KeptAs: []protocol.Tier{"yearly"}}}}}}
	NewWithT(t).Expect(c.Text(Screen{})).To(MatchRegexp(`(?s)--archive-id first.*b1 .* yearly `))
}

func TestTheStoreListShowsOneHistory(t *testing.T) {
	at := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	c := Catalog{ArchiveID: "second", Continues: "first", Backups: []protocol.StoredBackup{{ID: "b2"}}, Earlier: []protocol.CatalogAnswer{
		{ArchiveID: "first", Backups: []protocol.StoredBackup{{ID: "b1"}}, Windows: []protocol.Window{{From: at, To: at.Add(time.Hour)}}},
	}}
	NewWithT(t).Expect(c.Text(Screen{})).To(MatchRegexp(`(?s)second, which continues first.*b1 .*b2 .*Recoverable\n  2026-03-01T00:00:00Z to `))
}
