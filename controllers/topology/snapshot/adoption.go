package snapshot

// Adoption describes the volumes of an earlier Cluster that a new Cluster of the same name can adopt.
type Adoption struct {
	// Problem is why they cannot be adopted, with the remedy. The other fields are then empty.
	Problem string `json:"problem,omitempty"`
	// From is the earlier Cluster's UID, and Earlier the UIDs of those that it had adopted volumes from.
	From    string   `json:"from,omitempty"`
	Earlier []string `json:"earlier,omitempty"`
	// Instances become the members, by ordinal. Latest is the highest ordinal ever used.
	Instances []string `json:"instances,omitempty"`
	Latest    int32    `json:"latest,omitempty"`
	// Primary is the recorded primary; empty if there is no record.
	Primary string `json:"primary,omitempty"`
	// Unread are the instances whose PVC names no Cluster and whose manager has not read the volume yet. From is not
	// final until all managers have.
	Unread []string `json:"unread,omitempty"`
}
