package rollout

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
)

// changedFields lists the spec fields that differ from the stable revision; none if that is unknown. The names of
// mounted Secrets are left out, because their own conditions name the fields.
func changedFields(c *api.Cluster, stable string) (fields []string) {
	var was, is struct{ Pod, Config map[string]json.RawMessage }
	if json.Unmarshal([]byte(stable), &was) != nil || json.Unmarshal([]byte(c.RevisionInputs()), &is) != nil {
		return nil
	}
	paths := map[string]string{"image": "spec.imageName", "groupReplication": "spec.replication.groupReplication"}
	if c.Spec.ImageCatalogRef != nil {
		paths["image"] = "spec.imageCatalogRef"
	}
	compare := func(prefix string, a, b map[string]json.RawMessage) {
		for _, name := range slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b)) {
			if name != "secrets" && !bytes.Equal(a[name], b[name]) {
				fields = append(fields, cmp.Or(paths[name], prefix+name))
			}
		}
	}
	compare("spec.", was.Pod, is.Pod)
	compare("spec.mysql.", was.Config, is.Config)
	slices.Sort(fields)
	return slices.Compact(fields)
}

// suspects names what the user has changed. The API server, the kubelet and mysqld know nothing of the Cluster's fields.
func (p *pass) suspects() string {
	if fields := changedFields(p.Cluster, p.r.Stable); len(fields) > 0 {
		return " (changed: " + strings.Join(fields, ", ") + ")"
	}
	return ""
}
