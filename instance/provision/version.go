package provision

// RecordServerVersion records in the state file which server has run on the data. It writes nothing if the version is
// unchanged or the data is not complete. The volume must be locked.
func RecordServerVersion(dir, version string) error {
	s, err := ReadState(dir)
	if err != nil || s == nil || s.Stage != Complete || s.ServerVersion == version {
		return err
	}
	s.ServerVersion = version
	return writeState(dir, *s)
}
