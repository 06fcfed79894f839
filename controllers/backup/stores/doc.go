// Package stores turns a backup store in a spec into what a Job or an instance needs to reach it.
// It also creates, finds and deletes the VolumeSnapshots of Backups.
//
// The operator never connects to a store. Errors name the field, the Secret and the key, never a secret value.
package stores
