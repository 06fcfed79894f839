package sqlscript

import "fmt"

// This file locates the script that undoes an exact Restore, for the Job that writes it and for those that print its command.

// UndoTable has the script that undoes an exact Restore. It is in the database that keeps the replaced tables.
const UndoTable = "cnmsql_undo"

// UndoCommand returns the shell command that runs that script. The file ensures that all of it has been read.
func UndoCommand(namespace, cluster, replacedIn string) string {
	client := "kubectl cnmsql mysql " + cluster + " -n " + namespace + " --"
	return fmt.Sprintf("%[1]s -NBre 'SELECT script FROM %[2]s.%[3]s' > %[2]s.sql && %[1]s --comments --binary-mode < %[2]s.sql",
		client, replacedIn, UndoTable)
}
