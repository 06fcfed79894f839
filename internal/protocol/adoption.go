package protocol

// StepAwaitingAdoption is the provisioning step of an instance whose volume holds no complete data while its Cluster is
// adopting volumes. The manager leaves the volume as it is until the Cluster has a primary to clone.
const StepAwaitingAdoption = "waiting for the adopted primary"
