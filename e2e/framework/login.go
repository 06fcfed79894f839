package framework

// Login returns the same Database for another account and default schema, which may be empty.
func (d *Database) Login(user, password, schema string) *Database {
	other := *d
	other.user, other.password, other.name = user, password, schema
	return &other
}
