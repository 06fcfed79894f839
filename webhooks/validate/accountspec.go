package validate

// The code in accountspec*.go translates Databases, DatabaseUsers and managed roles into what the primary is sent, and validates
// them. Admission and the reconciler both use it, because an object may have been stored while the webhook was absent.
//
// The package is pure. The rules for names and privileges are those of internal/mysql/grants, which the instance manager
// applies again.
