package gtid

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// String returns the set as the servers write it, in normal form: no blanks or line breaks, uuids and tags in lower
// case and in order. The empty set is the empty text. A resolved MariaDB set is a position where it is a whole history,
// and ranges such as 0-1-219..225 where it is only a part of one.
func (s Set) String() string {
	var room [256]byte // for the usual few sources
	return string(s.appendText(room[:0]))
}

// MarshalText returns String. It never fails.
func (s Set) MarshalText() ([]byte, error) { return s.appendText([]byte{}), nil }

// UnmarshalText parses the output of MarshalText, for either flavor. It is the only method that changes its receiver.
func (s *Set) UnmarshalText(text []byte) error {
	parsed, err := ParseAny(string(text))
	if err != nil {
		return err
	}
	*s = parsed
	return nil
}

func (s Set) appendText(b []byte) []byte {
	for i, q := range s.sequences {
		if i == 0 || q.source != s.sequences[i-1].source {
			b = comma(b)
			b = appendUUID(b, q.source)
		}
		if q.tag != "" {
			b = append(append(b, ':'), q.tag...)
		}
		for _, iv := range q.intervals {
			b = strconv.AppendUint(append(b, ':'), iv.first, 10)
			if iv.last > iv.first {
				b = strconv.AppendUint(append(b, '-'), iv.last, 10)
			}
		}
	}
	for _, p := range s.positions {
		b = appendPosition(b, p)
	}
	for list := range byDomain(s.spans) {
		b = appendDomain(b, list)
	}
	return b
}

func appendPosition(b []byte, p position) []byte {
	b = strconv.AppendUint(comma(b), uint64(p.domain), 10)
	b = strconv.AppendUint(append(b, '-'), uint64(p.server), 10)
	return strconv.AppendUint(append(b, '-'), p.number, 10)
}

func appendDomain(b []byte, list []span) []byte {
	if isPosition(list) {
		return appendPosition(b, top(list).tip())
	}
	for _, sp := range list {
		for _, iv := range sp.intervals {
			b = appendPosition(b, position{sp.domain, sp.server, iv.first})
			b = strconv.AppendUint(append(b, rangeMark...), iv.last, 10)
		}
	}
	return b
}

func comma(b []byte) []byte {
	if len(b) > 0 {
		return append(b, ',')
	}
	return b
}

func appendUUID(b []byte, u uuid) []byte {
	for i, group := range [...][]byte{u[:4], u[4:6], u[6:8], u[8:10], u[10:]} {
		if i > 0 {
			b = append(b, '-')
		}
		b = hex.AppendEncode(b, group)
	}
	return b
}

// rangeMark separates the first and the last number of a MariaDB range.
const rangeMark = ".."

// ParseAny reads what String wrote, for either flavor, and does not resolve it.
func ParseAny(text string) (Set, error) {
	var mysql, mariadb []string
	var ranges []span
	for element := range strings.SplitSeq(text, ",") {
		switch {
		case strings.Contains(element, ":"):
			mysql = append(mysql, element)
		case strings.Contains(element, rangeMark):
			r, err := parseRange(strings.Trim(element, blanks))
			if err != nil {
				return Set{}, fmt.Errorf("parsing MariaDB range %s: %w", excerpt(element), err)
			}
			ranges = unionSpans(ranges, r)
		default:
			mariadb = append(mariadb, element)
		}
	}
	s, err := Parse(strings.Join(mysql, ","))
	if err != nil {
		return Set{}, err
	}
	m, err := parseUnion(strings.Join(mariadb, ","))
	if err != nil {
		return Set{}, err
	}
	return Set{sequences: s.sequences, positions: m.positions, spans: ranges}, nil
}

// parseRange reads domain-server-first..last.
func parseRange(element string) ([]span, error) {
	from, to, _ := strings.Cut(element, rangeMark)
	p, err := parsePosition(from)
	if err != nil {
		return nil, err
	}
	last, err := parseNumber(to, maxNumber)
	if err != nil {
		return nil, fmt.Errorf("last number: %w", err)
	}
	if p.number == 0 || last < p.number {
		return nil, errors.New("the range is zero or reversed")
	}
	return span{domain: p.domain, server: p.server, ranged: true}.only(p.number, last), nil
}
