package proxy

// word is the class of a token.
type word uint8

const (
	other word = iota

	// Symbols and keywords.
	semicolon
	parenthesis
	closingParenthesis
	assign
	dot
	at
	selectVerb
	update
	create
	set
	show
	get
	use
	flush
	kill
	start
	prepare
	execute
	immediate
	from
	using
	scannedStatement
	forWord
	dropOrAlter
	temporary
	savepoint
	call
	endTransaction
	to
	table
	sequence
	transaction
	wordScope
	warnings
	diagnostics
	calcFoundRows
	previousWord
	value

	// Names, which may be quoted.
	rowCount
	foundRows
	getLock
	releaseLock
	releaseAllLocks
	lastVal
	lastGTID
	warningCount
	characteristic
	parsingSetting
	hiddenSetting
)

var symbols = [256]word{';': semicolon, '(': parenthesis, ')': closingParenthesis, '=': assign, ':': assign, '.': dot, '@': at}

var words = map[string]word{
	"select": selectVerb, "update": update, "create": create, "set": set, "show": show, "get": get, "use": use,
	"flush": flush, "kill": kill, "start": start, "prepare": prepare, "execute": execute, "immediate": immediate,
	"from": from, "using": using, "statement": scannedStatement, "for": forWord,
	"drop": dropOrAlter, "alter": dropOrAlter, "temporary": temporary,
	"savepoint": savepoint, "call": call, "commit": endTransaction, "rollback": endTransaction, "to": to,
	"table": table, "sequence": sequence, "transaction": transaction, "session": wordScope, "local": wordScope,
	"warnings": warnings, "errors": warnings, "diagnostics": diagnostics, "sql_calc_found_rows": calcFoundRows,
	"previous": previousWord, "value": value,

	"row_count": rowCount, "found_rows": foundRows, "lastval": lastVal, "currval": lastVal, "last_gtid": lastGTID,
	"warning_count": warningCount, "error_count": warningCount,
	"get_lock": getLock, "release_lock": releaseLock, "release_all_locks": releaseAllLocks,

	"transaction_isolation": characteristic, "transaction_read_only": characteristic,
	"tx_isolation": characteristic, "tx_read_only": characteristic,

	"names": parsingSetting, "char": parsingSetting, "character": parsingSetting, "charset": parsingSetting,
	"character_set_client": parsingSetting, "character_set_connection": parsingSetting,
	"character_set_collations": parsingSetting, "collation_connection": parsingSetting,
	"default_collation_for_utf8mb4": parsingSetting, "sql_mode": parsingSetting, "old_mode": parsingSetting,
	"div_precision_increment": parsingSetting, "group_concat_max_len": parsingSetting, "lc_time_names": parsingSetting,
	"default_week_format": parsingSetting, "sql_auto_is_null": parsingSetting, "time_zone": parsingSetting,

	"rand_seed1": hiddenSetting, "rand_seed2": hiddenSetting, "pseudo_thread_id": hiddenSetting,
	"server_id": hiddenSetting, "gtid_domain_id": hiddenSetting, "gtid_seq_no": hiddenSetting, "gtid_next": hiddenSetting,
}

func lookUp(token []byte) word {
	var lower [32]byte
	switch {
	case len(token) == 1:
		return symbols[token[0]]
	case len(token) == 0, len(token) > len(lower), token[0] <= '9':
		return other
	}
	for i, c := range token {
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		lower[i] = c
	}
	return words[string(lower[:len(token)])]
}

func lookUpName(token []byte) word {
	if w := lookUp(token); w >= rowCount {
		return w
	}
	return other
}
