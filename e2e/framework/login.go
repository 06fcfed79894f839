package framework

// Login returns the same Database for another account and default schema, which may be empty.
func (d *Database) Login(user, password, schema string) *Database {
	other := *d
	other.user, other.password, other.name = user, password, schema
	return &other
}

// WithoutTLS returns the same Database for a client that connects in clear text.
func (d *Database) WithoutTLS() *Database {
	other := *d
	other.clearText = true
	return &other
}
