// Package randompassword is the one generator of account passwords.
package randompassword

import (
	"crypto/rand"
	"math/big"
	"slices"
)

const (
	// length is the most that replication accepts.
	length = 32
	// perClass is the highest count of one class of characters that a password policy may require.
	perClass = 6

	upper, lower    = "ABCDEFGHIJKLMNOPQRSTUVWXYZ", "abcdefghijklmnopqrstuvwxyz"
	digits, special = "0123456789", "-_"
)

// New returns 32 random characters that need no quoting in a URI, a shell or an option file. They include six of each
// class that validate_password and simple_password_check count. The first is a letter, so no program takes it for an option.
func New() string {
	out := []byte{pick(upper + lower)}
	insert := func(class string) { out = slices.Insert(out, 1+below(len(out)), pick(class)) }
	for _, class := range slices.Repeat([]string{upper, lower, digits, special}, perClass) {
		insert(class)
	}
	for len(out) < length {
		insert(upper + lower + digits)
	}
	return string(out)
}

func pick(class string) byte { return class[below(len(class))] }

func below(limit int) int {
	n, _ := rand.Int(rand.Reader, big.NewInt(int64(limit))) // this reader never fails
	return int(n.Int64())
}
