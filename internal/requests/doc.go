// Package requests defines the annotations through which a user, the plugin or a webhook asks the operator for something:
// a switchover before a deletion, a step that discards data, smaller volumes, or a new password.
package requests
