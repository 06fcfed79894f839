package facts

import (
	"maps"
	"slices"

	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/volumes/claims"
	"cnmsql.co/operator/internal/protocol"
)

// adoption judges the volumes of an earlier Cluster; nil when there is nothing to adopt.
func (f *Facts) adoption() *snapshot.Adoption {
	if f.Cluster.Established() {
		return nil
	}
	provisions := map[string]*protocol.Provision{}
	for name, sight := range f.Sights {
		if f.pods[name] != nil && sight.Report != nil {
			provisions[name] = sight.Report.Provision
		}
	}
	return claims.Judge(f.Cluster, slices.Collect(maps.Values(f.claims)), provisions)
}
