package monitoring

// The code in queries*.go runs the user's custom queries and serves their last results as metrics.
//
// What must stay true:
//
//   - A scrape never waits for a query, and a query that fails affects no other metric.
//   - One query runs at a time, in a new read-only session of the monitor account. That account is an ordinary client:
//     a step-down kills its session like any other.
//   - Time, rows, bytes and series are bounded, because the manager shares mysqld's memory limit.
//   - Only the writable primary changes the account, in logged statements, so no replica gets an errant transaction.
