package v1alpha1

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"cnmsql.co/operator/internal/pod/podlayout"
)

// slowQuantities returns an error for each quantity that would be slow to evaluate if raw were decoded as a t. It also
// returns raw with 1 in their place.
func slowQuantities(t reflect.Type, raw []byte) (replaced []byte, errs field.ErrorList) {
	if !json.Valid(raw) {
		return raw, nil // decoders check this first, too
	}
	s := quantityScan{raw: raw, decoder: json.NewDecoder(bytes.NewReader(raw)), fields: map[reflect.Type][]jsonField{}}
	s.value(nil, t)
	return append(s.replaced, raw[s.copied:]...), s.errs
}

// quantityScan reads valid JSON, so its decoder cannot fail. It reads tokens, because a map would hide a repeated key.
type quantityScan struct {
	raw     []byte
	decoder *json.Decoder
	fields  map[reflect.Type][]jsonField
	errs    field.ErrorList
	// replaced is the result for raw[:copied].
	replaced []byte
	copied   int
}

type jsonField struct {
	name string
	of   reflect.Type
}

// value reads the next value, which is meant for a t.
func (s *quantityScan) value(path *field.Path, t reflect.Type) {
	next := bytes.TrimLeft(s.raw[s.decoder.InputOffset():], " \t\r\n:,")[0]
	switch kind := t.Kind(); {
	case kind == reflect.Pointer:
		s.value(path, t.Elem())
	case t == reflect.TypeFor[resource.Quantity]():
		s.check(path, s.skip())
	case next == '[' && kind == reflect.Slice:
		s.token()
		for n := 0; s.decoder.More(); n++ {
			s.value(path.Index(n), t.Elem())
		}
		s.token()
	case next == '{' && (kind == reflect.Struct || kind == reflect.Map):
		s.token()
		for s.decoder.More() {
			key := s.token()
			s.value(path.Child(shorten(key, maxPath)), s.member(t, key))
		}
		s.token()
	default:
		s.skip()
	}
}

// token reads a key or a delimiter, and returns the key.
func (s *quantityScan) token() string {
	token, _ := s.decoder.Token()
	key, _ := token.(string)
	return key
}

// skip reads a whole value, and returns its text.
func (s *quantityScan) skip() (text json.RawMessage) {
	_ = s.decoder.Decode(&text)
	return text
}

// check records the quantity that was just read, if it is slow.
func (s *quantityScan) check(path *field.Path, text []byte) {
	unquoted := string(text)
	_ = json.Unmarshal(text, &unquoted) // a number stays as it is
	if err := podlayout.CheckQuantity(unquoted); err != nil {
		end := int(s.decoder.InputOffset())
		s.replaced, s.copied = append(append(s.replaced, s.raw[s.copied:end-len(text)]...), '1'), end
		s.errs = append(s.errs, field.Invalid(path, field.OmitValueType{}, err.Error()))
	}
}

// member returns the type of a key's value in a map or struct. Like encoding/json, it ignores case.
func (s *quantityScan) member(t reflect.Type, key string) reflect.Type {
	if t.Kind() == reflect.Map {
		return t.Elem()
	}
	if s.fields[t] == nil {
		s.fields[t] = jsonFields(t)
	}
	for _, f := range s.fields[t] {
		if strings.EqualFold(f.name, key) {
			return f.of
		}
	}
	return reflect.TypeFor[any]()
}

func jsonFields(t reflect.Type) (fields []jsonField) {
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		fields = append(fields, jsonField{name, f.Type})
	}
	return fields
}
