package declared

// The code in logincache*.go keeps the cache of caching_sha2_password filled. A client with neither TLS nor the server's public
// key can log in only while its account is in that cache, and gets error 2061 otherwise. Each server has its own cache,
// and empties it at a restart, at FLUSH PRIVILEGES and when a password changes. Only a login fills it.
//
// Invariants:
//   - A login is tried only with a password that matches the stored hash of every account that the server could select.
//     So it does not count as a failed attempt.
//   - It runs no statement. While nothing changes, there is no login.
