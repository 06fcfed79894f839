package configuration

import (
	"context"
	"database/sql"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/warmup"
)

func (s *Subsystem) warmUpServer() warmup.Server {
	return warmup.Server{Dialect: s.Dialect, Open: func() *sql.DB { return mysql.OpenPool(s.Server.SQL) }}
}

// warmUp loads the primary's hot indexes.
func (s *Subsystem) warmUp(ctx context.Context) error {
	w := warmup.Warmer{Instance: s.Instance, Cluster: s.Cluster, Report: s.Reports.Report, Ask: s.Peers.HotIndexes, Load: s.warmUpServer().Load}
	return w.Run(ctx)
}
