// Package admissiontest is what instances and others may write to an API server, and what they may not, as tables. The
// tests in config judge each write by the policies as an API server evaluates them; controllers/internal/testing/admission sends
// each to a real one, as whom it names.
//
// What must stay true: a write is data. Whoever carries the tables out changes the stored objects by nothing but Before
// and Change, so that both judge the same.
package admissiontest
