package v1alpha1

import (
	"fmt"
	"slices"
	"strings"
)

// AnnotationGroupRecover on the Cluster restarts a group without instances that do not answer, and confirms that their
// servers are off: "<attempt>=<instance>,<instance>", as in status.groupReplication.restart. The operator removes it,
// whether accepted or refused. Use kubectl cnmsql group recover.
const AnnotationGroupRecover = "mysql.cnmsql.co/group-recover"

// FormatGroupRecover returns the value of AnnotationGroupRecover.
func FormatGroupRecover(attempt string, without []string) string {
	return attempt + "=" + strings.Join(slices.Sorted(slices.Values(without)), ",")
}

// ParseGroupRecover reads the value of AnnotationGroupRecover. The instances are sorted and distinct.
func ParseGroupRecover(value string) (attempt string, without []string, err error) {
	attempt, list, _ := strings.Cut(value, "=")
	for name := range strings.SplitSeq(list, ",") {
		without = append(without, strings.TrimSpace(name))
	}
	if attempt = strings.TrimSpace(attempt); attempt == "" || slices.Contains(without, "") {
		return "", nil, fmt.Errorf("%q is not <attempt>=<instance>,<instance>: use kubectl cnmsql group recover", value)
	}
	slices.Sort(without)
	return attempt, slices.Compact(without), nil
}
