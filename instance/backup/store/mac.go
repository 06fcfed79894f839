package store

import (
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"strings"

	"cnmsql.co/operator/internal/protocol"
)

// Anyone can encrypt for an age recipient, so decryption does not show who wrote an object. A MAC does: its key is derived
// from the secret identity.

// Authentication is whether a reader insists on MACs. A comment in the key file sets it, so that the store's writers cannot.
type Authentication string

// The settings. By default the archive decides.
const (
	AuthenticationRequired Authentication = "required"
	AuthenticationOptional Authentication = "optional"
)

const authenticationComment = "cnmsql-authentication"

// Comment returns the line of a key file for a setting.
func (a Authentication) Comment() string { return "# " + authenticationComment + ": " + string(a) }

// readComment takes a setting from a comment. Of several, as in joined key files, the stricter one applies.
func (c *Codec) readComment(comment string) error {
	_, value, found := strings.Cut(strings.ToLower(comment), authenticationComment)
	switch a := Authentication(strings.Trim(value, ":= \t")); {
	case !found:
	case a != AuthenticationRequired && a != AuthenticationOptional:
		return protocol.Failf(protocol.CauseStoreMisconfigured, "encryptionKey: %s must be followed by required or optional", authenticationComment)
	case c.authentication != AuthenticationRequired:
		c.authentication = a
	}
	return nil
}

// Authentication returns the key file's setting, or "".
func (c *Codec) Authentication() Authentication { return c.authentication }

func macKey(identity string) ([]byte, error) {
	key, err := hkdf.Key(sha256.New, []byte(strings.ToUpper(identity)), nil, "cnmsql archive authentication v1", sha256.Size)
	if err != nil {
		return nil, fmt.Errorf("deriving the authentication key: %w", err)
	}
	return key, nil
}

// MACs has an HMAC-SHA256 for each of a writer's identities, by recipient. So a reader needs only one of them, also in the
// middle of a rotation.
type MACs map[string][]byte

// Sign returns the MACs of a message. It returns none without a key.
func (c *Codec) Sign(message string) MACs {
	macs := MACs{}
	for i, key := range c.macKeys {
		h := hmac.New(sha256.New, key)
		h.Write([]byte(message))
		macs[c.names[i]] = h.Sum(nil)
	}
	return macs
}

// Proof is what MACs show about a message.
type Proof int

// The proofs.
const (
	// Unsigned: there is no MAC.
	Unsigned Proof = iota
	// OtherKey: the codec has none of the keys. Anyone can write such MACs.
	OtherKey
	// Forged: a MAC is wrong.
	Forged
	// Authentic: a holder of one of the codec's keys wrote the message.
	Authentic
)

// Check verifies the MACs of a message.
func (c *Codec) Check(message string, macs MACs) Proof {
	if len(macs) == 0 {
		return Unsigned
	}
	proof := OtherKey
	for name, want := range c.Sign(message) {
		if got, present := macs[name]; present {
			if !hmac.Equal(got, want) {
				return Forged
			}
			proof = Authentic
		}
	}
	return proof
}
