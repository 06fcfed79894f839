package generate

import (
	"slices"
	"strings"
)

// columnType is a type and what can be done with it. In expressions, @ stands for the column.
type columnType struct {
	// names are variants of the type. A value that is out of one's range is stored as its limit.
	names []string
	// literals can be defaults too; computed cannot.
	literals, computed []string
	// key is the definition of an index, or empty.
	key     string
	derived []derivation
	// probe shows what a plain read does not.
	probe string
}

// derivation is a generated column or a functional index.
type derivation struct{ result, expression string }

func list(items string) []string { return strings.Split(items, " | ") }

const (
	wholeKey  = "KEY (@)"
	prefixKey = "KEY (@(3))"
	utf8mb4   = " CHARACTER SET utf8mb4"
)

var (
	texts = list(`'' | ' a ' | 'NULL' | '\\N' | 'it''s' | 'é' | '😀?' | 'a\0\t\r\n\Z' | 'word'`)

	timestamps = columnType{
		names:    list("timestamp | timestamp(6)"),
		literals: list("'2020-01-02 01:00:00' | '2020-07-01 23:30:00.000001' | '2021-10-31 02:30:00'"),
		computed: list("0 | FROM_UNIXTIME(1) | FROM_UNIXTIME(2147483647) | FROM_UNIXTIME(1635643800)"),
		key:      wholeKey, derived: []derivation{{"date", "CAST(@ AS DATE)"}, {"int", "HOUR(@)"}}, probe: "UNIX_TIMESTAMP(@)",
	}
)

var commonTypes = []columnType{
	timestamps, timestamps,
	{
		names:    list("tinyint | tinyint(1) | smallint unsigned | mediumint | int(7) zerofill | bigint | bigint unsigned"),
		literals: list("0 | 1 | 127"), computed: list("-9223372036854775808 | 18446744073709551615 | -1"),
		key: "KEY (@ DESC)", derived: []derivation{{"decimal(30,4)", "@ / 3"}, {"int", "@ % 7"}, {"tinyint", "@ DIV 2"}, {"bigint", "@ % 7 - 3"}},
	},
	{
		names: list("decimal(65,30) | decimal(65,0) | decimal(3,3)"), literals: list("0 | -0.001 | 0.000000000000000000000000000001"),
		computed: list("1e66 | -1e66"), key: wholeKey, derived: []derivation{{"double", "@ * 1e0"}},
	},
	{
		names: list("float | float | double | float(14,4) | double(30,20)"), literals: list("139.6917 | 16777215 | 0.30000000000000004 | 1.4e-45 | -1.5"),
		computed: list("1.7976931348623157e308 | -3.4028234e38 | 4.9e-324 | -0e0 | -1e-60"), key: wholeKey, derived: []derivation{{"double", "@ / 3"}},
	},
	{names: list("bit(1) | bit(9) | bit(64)"), literals: list("b'0' | b'1'"), computed: list("~0 | x'5c0a09'"), key: wholeKey},
	{names: list("year"), literals: list("0 | 1901 | 2000 | 2155"), key: wholeKey},
	{
		names: list("date | datetime | datetime(6)"), literals: list("'1000-01-01' | '9999-12-31' | '2021-03-28'"),
		computed: list("0 | '2020-02-31' | '2020-00-00' | '0001-01-01' | '2021-03-28 02:30:00.999999'"),
		key:      wholeKey, derived: []derivation{{"int", "YEAR(@)"}, {"date", "@ - INTERVAL 1 DAY"}},
	},
	{names: list("time | time(6)"), literals: list("'-838:59:59' | '838:59:59' | '-00:00:00.000001'"), key: wholeKey},
	{
		names:    list("char(20)" + utf8mb4 + " | varchar(300) COLLATE utf8mb4_bin | varchar(20) CHARACTER SET utf16 | char(20) CHARACTER SET utf32"),
		literals: texts, computed: list("REPEAT('😀', 300)"), key: wholeKey,
		derived: []derivation{
			{"varchar(310)" + utf8mb4, "CONCAT(@, 'é😀''')"}, {"int", "CHAR_LENGTH(@)"}, {"char(32)", "MD5(@)"}, {"int", `LOCATE('\\', @)`},
		},
	},
	{names: list("varchar(20) | char(20)"), literals: list("'' | 'é' | '?'"), computed: texts, key: prefixKey, derived: []derivation{{"varchar(20)", "UPPER(@)"}}},
	{
		names:    list("varchar(9) CHARACTER SET cp932 | char(9) CHARACTER SET sjis | varchar(9) CHARACTER SET gbk | varchar(9) CHARACTER SET cp1250"),
		literals: list("x'955c' | x'815f' | x'ed40' | x'5c' | 'a'"), key: wholeKey,
	},
	{names: list("tinytext | text" + utf8mb4 + " | longtext"), computed: append(list("REPEAT('é ', 40000)"), texts...), key: prefixKey},
	{names: list("text"), computed: list("'word' | 'another word' | ''"), key: "FULLTEXT (@)"},
	{
		names: list("binary(4) | varbinary(9)"), literals: list("'' | x'00' | x'ff00fe' | x'5c27' | x'f09f9880' | x'c3a920'"),
		key: wholeKey, derived: []derivation{{"varchar(18)", "HEX(@)"}},
	},
	{names: list("tinyblob | longblob"), computed: list("'' | x'5c4e' | REPEAT(x'5c0a00ff', 20000)"), key: prefixKey},
	{
		names: []string{
			"enum('a', '2', '1', '')", `enum('a', 'it''s', 'b\\c,)', 'why?')`, "enum('a', 'é', 'x', '😀')" + utf8mb4,
			"enum('a', x'ff', x'c3a9') CHARACTER SET binary", "enum('a', x'ed40', x'955c') CHARACTER SET cp932",
		},
		literals: list("'a'"), computed: list("2 | 3 | 4 | 'invalid'"), key: wholeKey, probe: "@ + 0",
	},
	{
		names:    list("enum('😀', '😁', '?') COLLATE utf8mb4_bin | set('?', '😀', 'b😁') COLLATE utf8mb4_bin | enum('?', '😀') COLLATE utf16_bin"),
		literals: list("'😀' | '?'"), computed: list("1 | 3"), key: wholeKey, probe: "@ + 0",
	},
	{names: list("set('2', '1', 'é')"), literals: list("'' | '1,é'"), computed: list("1 | 7"), key: wholeKey, probe: "@ + 0"},
	{
		names: list("json"), computed: list(`'null' | '{"a": [1, 2.50, "é😀"], "": {}}' | '[18446744073709551615, -0.0, 1e308]' | JSON_ARRAY(10.50)` +
			" | JSON_ARRAY(DATE '2020-01-02', TIME '01:02:03') | JSON_ARRAY(RAND(1) * 1e-30) | JSON_ARRAY(CAST(1 AS UNSIGNED)) | JSON_ARRAY(CAST(5 AS DECIMAL))"),
		derived: []derivation{{"int", "JSON_LENGTH(@)"}}, probe: "JSON_TYPE(JSON_EXTRACT(@, '$[0]'))",
	},
	{
		names:    list("geometry"),
		computed: list("POINT(1e-300, 0.1) | ST_GeomFromText('POINT(1.1 2.2)', 4326) | ST_GeomFromText('GEOMETRYCOLLECTION(LINESTRING(0 0, 1 9))')"),
	},
}

var mySQLTypes = slices.Concat(commonTypes, []columnType{
	{names: list("json"), computed: list("'[1, 2]' | '[3]' | '[1, 1]'"), key: "KEY ((CAST(@ AS UNSIGNED ARRAY)))"},
	{names: list("vector(2)"), computed: list("x'0000803f5c0a0940' | x'ffff7f7f01000000'")},
})

var mariaDBTypes = slices.Concat(commonTypes, []columnType{
	{names: list("uuid"), literals: list("'123e4567-e89b-12d3-a456-426614174000' | 'ffffffff-ffff-7fff-bfff-ffffffffffff'"), key: wholeKey},
	{names: list("inet6"), literals: list("'::' | '::ffff:192.0.2.1' | '2001:db8::ff00:1'"), key: wholeKey},
	{names: list("text COMPRESSED" + utf8mb4 + " | varchar(999) COMPRESSED" + utf8mb4), literals: texts, computed: list("REPEAT('x', 999)")},
	{names: list("blob"), literals: list("x'ff00' | 'a' | ''"), key: "UNIQUE (@)"},
	{names: list("vector(2)"), computed: list("x'0000803f5c0a0940'")},
})
