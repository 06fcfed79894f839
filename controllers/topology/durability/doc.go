// Package durability answers one question for asynchronous replication: if this instance is promoted, can a commit that a
// client saw succeed be lost, and who may still have it?
//
// A semi-sync commit returns once AckCount replicas have it in their relay logs. Any replica that ever had data may be
// such an acker, unless status.neverPromote has excluded it, on request or for a lasting fault. An election reads the
// instances after the primary has stopped committing, and its winner holds all that the ackers which it read hold. So a
// commit can be lost in only two ways: all its ackers are unread, or it waited for none.
//
//	what is known                                   a lost commit may be on   PossibleLoss   by default   loss accepted
//	fewer than AckCount ackers unread, no Doubt     no instance               none           promotes     promotes
//	AckCount or more ackers unread                  those, and the primary    Acknowledged   blocks       waits, promotes
//	SHUTDOWN by hand, winner may lack its commits   the primary               InShutdown     blocks       waits, promotes
//	the effective count is 0                        the primary               Alone          blocks       promotes
//	external replicas acknowledged                  those, and the primary    External       blocks       promotes
//	semi-sync lapsed, winner lacks known commits    the primary               InLapse        blocks       promotes
//	any other Doubt, such as a semi-sync timeout    the primary               Doubt          promotes     promotes
//
// The last two columns are what package election does, without and with Cluster.AcceptsLoss, provided that the winner is
// within maxTransactionsBehind and maxReplicationLag. Its verdict names every possible loss. Without semi-sync there is
// always a Doubt.
//
//   - An acker is unread if it is unreachable, is being cloned, is on the side of an isolated primary, or may have lost
//     its relay log in a crash of its node.
//   - Nothing is lost, whatever the row, if the winner is the primary itself or the primary was read after it gave up its
//     lease. Neither the status nor any reachable instance may show a commit of its own that it has lost. See Proof.
//   - An excluded replica may be ahead of the winner, and so may hold a lost commit too. In the first row no client saw
//     those transactions succeed. Otherwise they count as missing, against the two limits. With a Doubt, the winner must
//     have them unless a loss is accepted. See Assessment.MustHold.
//
// Read assessment.go, loss.go and doubt.go. The other files apply the same rule before an election (revocation.go,
// isolation.go), to a replica that leaves (ackers.go) and to accept-loss (forced.go), or keep its records in the status
// (record.go, shutdown.go). The bruteforce tests compare its answers with a naive second implementation, which tries
// every possible commit, set of ackers and sequence of promotions.
//
// The package is pure. No other rule reads the fields that its answer rests on; see TestSafetyFieldsHaveOneOwner.
package durability
