package replicacluster

// The code in secondwriter*.go runs in a Cluster that has spec.replica and accepts writes. Its primary watches the source for a second
// writer, and every instance records on its volume that the Cluster is the writer. Both only report; the operator acts.
