package cmd

import "github.com/spf13/cobra"

func replicaCommand(o Options) *cobra.Command {
	return group(&cobra.Command{Use: "replica", Short: "Check, verify, promote or demote a Cluster that follows another server"},
		replicaVerbs(o)...)
}

func replicaVerbs(o Options) []*cobra.Command {
	return []*cobra.Command{replicaCheckCommand(o), replicaVerifyCommand(o), replicaPromoteCommand(o), replicaDemoteCommand(o)}
}
