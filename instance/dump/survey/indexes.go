package survey

import (
	"cmp"
	"context"
	"database/sql/driver"
	"regexp"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/tablecompare"
)

// An index keeps the value that the writing session computed, for example DATE(ts) in that session's time zone. So two
// tables with equal rows can answer a query differently.

// invisible is the property of an index that no query uses.
const invisible = "invisible"

// samples is the number of values that are looked up in a functional index. No query returns its entries.
const samples = 32

func (r *reader) sumIndexes(ctx context.Context, t *table) error {
	key := cmp.Or(t.indexes["PRIMARY"], &index{}).columns
	for name, i := range t.indexes {
		held := slices.DeleteFunc(slices.Clone(t.columns), func(c column) bool {
			return c.period || !slices.Contains(i.columns, c.name) && !slices.Contains(key, c.name)
		})
		virtual := slices.ContainsFunc(held, func(c column) bool { return c.virtual })
		if !virtual && i.expressions == nil || i.Value(invisible) != "" {
			continue
		}
		query := "SELECT " + selectList(held) + " FROM " + t.Name + " FORCE INDEX (" + qualified(name) + ")"
		var err error
		switch {
		case strings.HasSuffix(i.expressions["1"], " array)"):
			i.Doubt = "its entries are not compared, because it is multi-valued"
		case i.expressions["1"] != "":
			i.Rows, err = r.lookUp(ctx, t, query, i.expressions["1"])
		case virtual:
			i.Rows, err = r.sum(ctx, query)
		default:
			i.Doubt = "its entries are not compared, because it does not begin with its expression"
		}
		if refused(err) && !sqlconn.HasErrno(err, errno.Interrupted) {
			i.Rows, i.Doubt = nil, "its entries cannot be read: "+err.Error()
		} else if err != nil {
			return err
		}
	}
	return nil
}

// notText is the COERCIBILITY of a number or a time.
const notText = int64(5)

type sample struct {
	hash  uint64
	value string
}

var number = regexp.MustCompile(`^-?\d+(\.\d+)?$`)

// lookUp sums the rows that an index finds for the values with the lowest hashes, which do not depend on the rows' order.
func (r *reader) lookUp(ctx context.Context, t *table, query, expression string) (*tablecompare.Checksum, error) {
	var lowest []sample
	numeric := true
	scan := "SELECT 0, CONVERT(" + expression + " USING utf8mb4), COERCIBILITY(" + expression + ") FROM " + t.Name + " USE INDEX ()"
	err := r.stream(ctx, scan, func(_ uint64, values []driver.Value) {
		value, _ := values[0].([]byte)
		hash := xxhash.Sum64(value)
		at, found := slices.BinarySearchFunc(lowest, hash, func(s sample, hash uint64) int { return cmp.Compare(s.hash, hash) })
		if value != nil && !found && at < samples {
			numeric = numeric && values[1] == notText && number.Match(value)
			lowest = slices.Insert(lowest[:min(len(lowest), samples-1)], at, sample{hash, string(value)})
		}
	})
	if err != nil {
		return nil, err
	}
	total := &tablecompare.Checksum{}
	for _, s := range lowest {
		// The server uses the index only for a literal of the expression's type.
		if !numeric {
			s.value = flavor.Quote(s.value)
		}
		found, err := r.sum(ctx, query+" WHERE ("+expression+") = "+s.value)
		if err != nil {
			return nil, err
		}
		total.Count += found.Count
		total.Sum += found.Sum * (s.hash | 1)
	}
	return total, nil
}
