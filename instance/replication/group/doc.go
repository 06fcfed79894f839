// Package group runs the decisions of package member on a real server: it reads the facts, publishes each decision and
// runs the steps.
// The files sql*.go read and change Group Replication on the server.
//
// Steps run in the background and in parallel, unlike those of replication.Loop. Starting or stopping Group Replication can
// take a minute and cannot be interrupted, and must not delay reports, fencing or the shutdown. The only state here is
// the record of the last bootstrap on the volume. Everything else is in member.Memory.
package group
