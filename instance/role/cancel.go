package role

// The code in cancel*.go has the pure rules that protect a MariaDB primary's commits from KILL: when logins are limited, and
// when a lapse is open. The instance manager's package cancelguard and the simulator both run them.
