// Package ruletest builds snapshots for the tests of the topology rules, and checks the decisions about them. Only tests
// import it.
//
// A test starts from a scenario such as [Healthy], changes it with the methods of [World], and decides:
//
//	d := Healthy().Crash(1).ExpireLease().Decide()
//	Want(t, d, HasCode("PrimaryFailed"), HasEvent(api.EventFailoverStarted))
//
// Tests run the whole of decide.Run, because the order of the rules is part of their behavior. Since core imports
// every rule, a test that uses this package must be in an external test package. Like the rules, this package reads no
// clock and does no input or output.
package ruletest
