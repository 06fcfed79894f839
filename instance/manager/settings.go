package manager

import (
	"fmt"
	"path/filepath"

	"cnmsql.co/operator/instance/internal/config/drift"
	"cnmsql.co/operator/instance/internal/file"
	"cnmsql.co/operator/instance/mycnf"
	"cnmsql.co/operator/instance/provision"
)

func (m *manager) newSettingsWatcher() *drift.Watcher {
	return &drift.Watcher{
		Server: m.supervisor.Watch, Read: m.server.Settings, OptionFile: m.configurer.file(),
		Dialect: m.configurer.Dialect, Interval: drift.Interval, Log: m.log.WithName("settings"),
	}
}

// componentArgs returns the arguments with which mysqld installs the components of this my.cnf and sets its time zone.
//
// A new database gets them from provision.Database instead, after its accounts: a password policy must not refuse a
// generated password.
func (c *configurer) componentArgs(optionFile string) ([]string, error) {
	statements := mycnf.InitFile(optionFile)
	if statements == "" || c.stage() == provision.Initialising {
		return nil, nil
	}
	path := filepath.Join(c.Paths.Run, "components.sql")
	if err := file.Replace(path, []byte(statements), 0o640); err != nil {
		return nil, fmt.Errorf("writing the statements that install components: %w", err)
	}
	return []string{"--init-file=" + path}, nil
}
