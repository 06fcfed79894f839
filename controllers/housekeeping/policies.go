package housekeeping

// The code in policies*.go checks the ValidatingAdmissionPolicies that limit what instances may write (config/admission).
// Nothing fails without them, so a user would not notice that they were never installed, were deleted, or are bound to
// the wrong namespaces. This package reports that in the log and as a metric.
//
// It only reads. It finds a policy by its label, because the name differs between installations.
