package flavor

var (
	mariadbFacts       FactsSQL
	mariadbVariables   VariablesSQL
	mariadbWrites      WritesSQL
	mariadbReplication ReplicationSQL
	mariadbSessions    SessionsSQL
)
