package grantsql

import (
	"bytes"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"strconv"
	"strings"
)

// This file checks a password against the hash that the server stores for an account, without logging in. A
// login would depend on the account's host, TLS requirement and limits, and would count as a failed attempt.
//
// The package is pure.

const saltLength = 20

// MatchesPassword reports whether stored is a hash of the password. It is false for a plugin or format that it does not know.
// It is slow on purpose: several milliseconds with the servers' defaults.
func MatchesPassword(plugin, stored, password string) bool {
	switch plugin {
	case "mysql_native_password":
		return strings.EqualFold(stored, NativeHash(password))
	case "sha256_password": // $5$<salt>$<digest>
		rest, ok := strings.CutPrefix(stored, "$5$")
		return ok && len(rest) > saltLength && rest[saltLength:] == "$"+crypt([]byte(password), []byte(rest[:saltLength]), 5000)
	case "caching_sha2_password":
		return matchesCaching(stored, password)
	}
	return false
}

// matchesCaching reads $<format>$<thousands of rounds, in three hex digits>$<salt><digest>.
func matchesCaching(stored, password string) bool {
	const header = len("$A$005$")
	if len(stored) < header+saltLength {
		return false
	}
	thousands, err := strconv.ParseUint(stored[3:6], 16, 12)
	if err != nil {
		return false
	}
	rounds, salt, digest := int(thousands)*1000, []byte(stored[header:header+saltLength]), stored[header+saltLength:]
	switch stored[:3] {
	case "$A$":
		return digest == crypt([]byte(password), salt, rounds)
	case "$B$":
		key, err := pbkdf2.Key(sha512.New, password, salt, rounds, sha512.Size)
		return err == nil && digest == base64.StdEncoding.EncodeToString(key)
	}
	return false
}

// crypt returns the encoded digest of SHA-256 crypt. Unlike crypt(3), it does not shorten the salt.
func crypt(password, salt []byte, rounds int) string {
	alternate := sum(password, salt, password)
	parts := [][]byte{password, salt, stretch(alternate, len(password))}
	for n := len(password); n > 0; n >>= 1 {
		if n&1 == 1 {
			parts = append(parts, alternate)
		} else {
			parts = append(parts, password)
		}
	}
	digest := sum(parts...)
	p := stretch(sum(bytes.Repeat(password, len(password))), len(password))
	s := stretch(sum(bytes.Repeat(salt, 16+int(digest[0]))), len(salt))
	h := sha256.New()
	for i := range rounds {
		first, last := digest, p
		if i%2 == 1 {
			first, last = p, digest
		}
		h.Reset()
		h.Write(first)
		if i%3 != 0 {
			h.Write(s)
		}
		if i%7 != 0 {
			h.Write(p)
		}
		h.Write(last)
		digest = h.Sum(digest[:0])
	}
	return encode(digest)
}

func sum(parts ...[]byte) []byte {
	digest := sha256.Sum256(bytes.Join(parts, nil))
	return digest[:]
}

// stretch repeats a digest to the length n.
func stretch(digest []byte, n int) []byte { return bytes.Repeat(digest, n/len(digest)+1)[:n] }

// encode writes a digest in crypt's own byte order and alphabet.
func encode(d []byte) string {
	const alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	var out []byte
	put := func(high, middle, low byte, digits int) {
		for bits := uint(high)<<16 | uint(middle)<<8 | uint(low); digits > 0; digits, bits = digits-1, bits>>6 {
			out = append(out, alphabet[bits&63])
		}
	}
	for i := range 10 {
		first := i * 21 % 30
		put(d[first], d[(first+10)%30], d[(first+20)%30], 4)
	}
	put(0, d[31], d[30], 3)
	return string(out)
}
