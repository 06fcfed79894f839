// Package primary holds the table of rules that decide which instance is the primary under asynchronous replication. The
// first of Rules that applies decides. One that does not apply writes no transition, action or outcome; it may only
// record what it waits for.
//
// The rules of packages failover and switchover are in the table. Bootstrap, the recovery of a lost status and
// accept-loss are here.
package primary
