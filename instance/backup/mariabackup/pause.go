package mariabackup

import (
	"context"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
)

func (t Tools) connect(login Login) *mysql.Server {
	return mysql.Open(mysql.Options{
		Dialect: t.Dialect, Socket: login.Socket, User: login.User, Password: func() (string, error) { return login.Password, nil },
	})
}

// PauseWrites makes writes wait before they reach the binary log, for as long as needed returns true. A copy can finish
// meanwhile, and the server does not become read-only. ctx bounds only the wait for the lock.
func (t Tools) PauseWrites(ctx context.Context, login Login, needed func() bool) error {
	session := t.connect(login)
	if err := session.Execute(ctx, t.Dialect.DataTools().PauseWrites); err != nil {
		session.Close()
		return fmt.Errorf("pausing writes: %w", err)
	}
	t.Log.Info("pausing writes until the copy is sent, because no replica can acknowledge them and waiting commits would stall it")
	go func() {
		for needed() {
			time.Sleep(watchEvery)
		}
		session.Close()
		t.Log.Info("resuming writes")
	}()
	return nil
}
