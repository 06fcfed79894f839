package lifecycle_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Every election was lossless as far as the operator knew, so the volume is still listed as checked.
func TestAnInstanceThatReportsALapseIsNotRecloned(t *testing.T) {
	w := diverge(selfHealing(), 3)
	w.Inst(3).Report.Lapse = &protocol.Lapse{}
	wantRepair(t, due(w).Decide(), "c1-3", api.RepairRefused, "VolumeUnchecked")
}
