package provision

import (
	"fmt"

	"cnmsql.co/operator/instance/storage/volume"
)

// todo is the action that a volume needs.
type todo string

const (
	start   todo = "start the server on complete data"
	prepare todo = "make the data, throwing away unfinished ones"
)

// decide returns the action that a volume needs. found is the name of an entry in the data or binary log directory, or
// "" if both are empty.
func decide(s *volume.State, clusterUID, instance, found string) (todo, error) {
	switch {
	case s == nil && found == "":
		return prepare, nil
	case s == nil:
		return "", &volume.Refusal{Reason: volume.ReasonForeignData, Message: fmt.Sprintf(
			"the volume contains data that the operator did not create (%s): empty it or use another volume", found)}
	case s.ClusterUID != clusterUID || s.Instance != instance:
		return "", &volume.Refusal{Reason: volume.ReasonForeignVolume, Message: fmt.Sprintf(
			"the volume belongs to instance %q of the Cluster with UID %s, not to %q of %s: use another volume",
			s.Instance, s.ClusterUID, instance, clusterUID)}
	case s.Stage == volume.Complete && found != "":
		return start, nil
	case s.Stage == volume.Complete:
		return "", &volume.Refusal{Reason: volume.ReasonForeignData, Message: "the volume was provisioned, but its data directory is now empty: re-clone the instance with kubectl cnmsql reinit"}
	case s.Stage == volume.Initialising, s.Stage == volume.Joining:
		return prepare, nil
	}
	return "", &volume.Refusal{Reason: volume.ReasonUnreadableState, Message: fmt.Sprintf("the volume is in state %q, which this version of the instance manager does not support", s.Stage)}
}
