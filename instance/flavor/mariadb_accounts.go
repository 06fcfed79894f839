package flavor

var mariadbAccounts AccountsSQL
