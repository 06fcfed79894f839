package proxy

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"encoding/pem"
	"slices"
	"sync"

	"cnmsql.co/operator/internal/proxy/wire"
)

// The authentication plugins with which the proxy can log in.
const (
	nativePassword = "mysql_native_password"
	cachingSHA2    = "caching_sha2_password"
	sha256Password = "sha256_password"
)

// Packets of the two SHA-256 plugins.
const (
	sha256KeyRequest  = "\x01"
	cachingKeyRequest = "\x02"
	foundInCache      = "\x01\x03"
	passwordNeeded    = "\x01\x04"
)

// prove answers a challenge over TLS. It reports false for another plugin.
func prove(c wire.Challenge, password string) (proof []byte, ok bool) {
	var mask []byte
	switch c.Plugin {
	case nativePassword:
		once := sha1.Sum([]byte(password))
		twice := sha1.Sum(once[:])
		salted := sha1.Sum(slices.Concat(c.Nonce, twice[:]))
		proof, mask = once[:], salted[:]
	case cachingSHA2:
		once := sha256.Sum256([]byte(password))
		twice := sha256.Sum256(once[:])
		salted := sha256.Sum256(slices.Concat(twice[:], c.Nonce))
		proof, mask = once[:], salted[:]
	case sha256Password:
		return inClear(password), true
	default:
		return nil, false
	}
	if password == "" {
		return nil, true
	}
	subtle.XORBytes(proof, proof, mask)
	return proof, true
}

func inClear(password string) []byte { return append([]byte(password), 0) }

var exchangeKey = sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) })

// exchangePassword answers a client's request for the public key, and returns the password that it then sends. The
// server cannot do this, because it sees a TLS connection.
func exchangePassword(client *wire.Conn, nonce []byte) ([]byte, error) {
	key, err := exchangeKey()
	if err != nil {
		return nil, err
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return nil, err
	}
	sealed, err := ask(client, append([]byte{wire.MarkMoreData}, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})...))
	if err != nil {
		return nil, err
	}
	password, err := rsa.DecryptOAEP(sha1.New(), nil, key, sealed, nil)
	if err != nil || len(nonce) == 0 {
		return nil, wire.ErrMalformed
	}
	for i := range password {
		password[i] ^= nonce[i%len(nonce)]
	}
	return password, nil
}

func ask(peer *wire.Conn, question []byte) ([]byte, error) {
	if err := peer.Send(question); err != nil {
		return nil, err
	}
	return peer.Receive()
}
