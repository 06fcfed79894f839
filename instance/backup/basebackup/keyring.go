package basebackup

import (
	"context"
	"fmt"

	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// checkKeyring refuses a copy that cannot be decrypted. A clone encrypts the tablespace keys with a master key of the
// Job's own keyring, and a keyring file is lost with the Job's Pod.
func (b *taker) checkKeyring(ctx context.Context, s *scratch.Server) error {
	f := b.work.Dialect.Replay()
	if f.LocalKeyring == "" {
		return recovery.CheckKeys(ctx, s, f)
	}
	local, err := s.Rows(ctx, f.LocalKeyring)
	if err != nil {
		return fmt.Errorf("reading the keyring's status: %w", err)
	}
	if len(local) == 0 {
		return nil
	}
	encrypted, err := s.Rows(ctx, f.Encrypted)
	if err != nil {
		return fmt.Errorf("listing the encrypted tablespaces: %w", err)
	}
	if len(encrypted) == 0 {
		return nil
	}
	names := make([]string, len(encrypted))
	for i, row := range encrypted {
		names[i] = row["name"]
	}
	return protocol.Failf(protocol.CauseKeyringNotCopied,
		"a backup could not be restored, because it does not include the keyring file that encrypts %s; "+
			"run ALTER TABLE ... ENCRYPTION = 'N' and use an encrypted storage class and the store's encryptionKey, or use a key server",
		shortlist.Of(names))
}
