package activity

import (
	"slices"
	"testing"
)

func TestASessionOnTheSameTableIsTheProbableBlocker(t *testing.T) {
	for statement, want := range map[string][]int64{
		"ALTER TABLE `shop`.`orders` ADD paid BOOL": {34},
		"alter table customers force":               {33, 34},
	} {
		var got []int64
		for _, w := range probableWaits([]Session{
			{ID: 33, Kind: Client, Seconds: 19, Statement: "SELECT 1 FROM shop.orders_old"},
			{ID: 34, Kind: Client, Seconds: 18, Statement: "select * from items join orders using (id)"},
			{ID: 5, Kind: Applier, Seconds: 15, Statement: statement, waitsForMetadata: true},
		}, nil) {
			got = append(got, w.Blocker)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: blockers %v, want %v", statement, got, want)
		}
	}
}
