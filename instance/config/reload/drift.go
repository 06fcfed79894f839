package reload

// The code in drift*.go finds where a running server deviates from its my.cnf, and which extensions it has loaded.
//
// It only reads. The first reading of a server is the baseline: comparing it with my.cnf shows what the server adjusted
// or ignored, and comparing later readings with it shows what SET GLOBAL changed. Configured values are compared only if
// they are numbers or booleans, because the server rewrites other values, such as sql_mode, into equivalent ones.
