package protocol

// Upgrade is what the operator needs to know of an instance before it changes the server's series.
type Upgrade struct {
	// DataVersion is the version of the server that last ran on the data. It is empty if that was never recorded.
	DataVersion string `json:"dataVersion,omitempty"`
	// Facts are read only on the primary, while a rollout is open.
	Facts *UpgradeFacts `json:"facts,omitempty"`
	// Error is why the facts could not be read.
	Error string `json:"error,omitempty"`
	// Tables is set once the instance has tried to open every table, during its own step of a change of series.
	Tables *TableCheck `json:"tables,omitempty"`
}

// TableCheck is the result of opening every table of a server.
type TableCheck struct {
	// Count is the number of tables that cannot be opened. Unreadable has the quoted names of the first ones, sorted.
	Count      int      `json:"count,omitempty"`
	Unreadable []string `json:"unreadable,omitempty"`
	// Error is why the check did not finish.
	Error string `json:"error,omitempty"`
}

// UpgradeFacts are the contents of a server that can block a change of series.
type UpgradeFacts struct {
	// Authentication lists the authentication plugins of the accounts that are not locked, sorted by plugin.
	Authentication []PluginAccounts `json:"authentication,omitempty"`
	// PreparedXA is the number of XA transactions that stayed prepared between two readings.
	PreparedXA int `json:"preparedXA,omitempty"`
}

// PluginAccounts are the accounts that use one authentication plugin.
type PluginAccounts struct {
	Plugin string `json:"plugin"`
	Count  int    `json:"count"`
	// Accounts are the first few of them, as user@host.
	Accounts []string `json:"accounts"`
}

// DataVersion is the version text of the server that runs on an instance's data, or last did. It is empty if unknown.
func (r *Report) DataVersion() string {
	switch {
	case r == nil:
		return ""
	case r.MySQL != nil && r.Server.Version != "":
		return r.Server.Version
	case r.Upgrade != nil:
		return r.Upgrade.DataVersion
	}
	return ""
}
