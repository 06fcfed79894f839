package sqlscript

// At the end of its input, a client runs what it has of the last statement. So a connection that breaks before a WHERE
// would change every row. The receiver of a script therefore appends Guard to whatever arrives, and the sender appends
// Disarm to a script that consists of whole statements. TestOnlyWholeStatementsOfACutScriptRun tries that on both clients.
const (
	// Guard makes a syntax error of any beginning of a statement, also of one that ends in a quote or a comment.
	Guard = "\n" + guardText + "\n"

	guardText = "*/)("
)

// Disarm returns the text that turns a following Guard into an empty statement, which clients ignore. It first ends whatever
// the client still holds, such as a comment, with the script's last delimiter.
func Disarm(delimiter string) string { return "\n" + delimiter + "\nDELIMITER " + guardText + "\n" }
