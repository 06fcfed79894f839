package grantsql_test

import (
	"encoding/hex"
	"testing"

	"cnmsql.co/operator/internal/mysql/grantsql"
)

// stored are hashes of "pw" from MySQL 8.0 and 9.7, in hex, and one of "a" from MariaDB.
var stored = []struct{ plugin, hash, password string }{
	{"caching_sha2_password", "244124303035243C612E6D726178773F4908716B11014E0755345A2F505044484531446371375664706E7756506B68614355556D5A39314C7842474F534732363565554D4842", "pw"},
	{"caching_sha2_password", "24422430304124515D341D5D0737661B6D16140301785D3F734C6B34656B5477307139387969696D75414A43352F7A6749614A777648543031797769464A74383051796C5064462B476A68585831414570377173414C5532304F4931644B642B59665A72664E49394B4F66316F304D63413D3D", "pw"},
	{"sha256_password", "243524095C1E25314C12345C7A6E377B295235513F027A2468597A446B4834534735436D6B5673746E79464A35374444514B64314A57426E367A36344F546F5246382F", "pw"},
	{"mysql_native_password", hex.EncodeToString([]byte("*667F407DE7C6AD07358FA38DAED7828A72014B4E")), "a"},
}

func TestOnlyThePasswordMatchesItsWholeHash(t *testing.T) {
	for _, c := range stored {
		raw, err := hex.DecodeString(c.hash)
		if err != nil {
			t.Fatal(err)
		}
		hash := string(raw)
		if !grantsql.MatchesPassword(c.plugin, hash, c.password) {
			t.Errorf("%q does not match", hash)
		}
		if grantsql.MatchesPassword(c.plugin, hash, c.password+" ") || grantsql.MatchesPassword(c.plugin, hash, "") || grantsql.MatchesPassword("auth_socket", hash, c.password) {
			t.Errorf("%q matches another password or plugin", hash)
		}
		for _, n := range []int{0, 3, 7, 23, 27, len(hash) - 1} {
			if grantsql.MatchesPassword(c.plugin, hash[:n], c.password) {
				t.Errorf("%q matches", hash[:n])
			}
		}
	}
}
