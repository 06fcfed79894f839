package wire

import (
	"fmt"

	"cnmsql.co/operator/internal/mysql/packet"
)

// decoder reads the fields of a payload.
type decoder struct{ packet.Decoder }

func newDecoder(payload []byte) decoder { return decoder{packet.Decoder{Rest: payload}} }

func (d *decoder) check(name string) error {
	if d.Short {
		return fmt.Errorf("%w: %s is truncated", ErrMalformed, name)
	}
	return nil
}

func appendText(payload []byte, text string) []byte { return append(append(payload, text...), 0) }
