package format

// TableDefaults are what a table gets if its definition does not say. The binary log does not record them.
type TableDefaults struct {
	Engine    string `json:"engine"`
	RowFormat string `json:"rowFormat"`
}

// ReadTableDefaults returns a server's Engine and RowFormat.
const ReadTableDefaults = "SELECT @@global.default_storage_engine, @@global.innodb_default_row_format"
