// Package admissiontest holds tables of the writes that instances and other users may and may not send to an API
// server. The tests in config evaluate the policies for each write as an API server would.
// controllers/testing/admission sends each write to a real API server, as the user that it names.
//
// Invariant: a write is only data. Both runners change the stored objects only through Before and Change, so that they
// test the same thing.
package admissiontest
