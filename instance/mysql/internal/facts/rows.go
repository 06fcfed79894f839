package facts

import "database/sql"

// collect reads several results, each a list of rows.
func collect(rows *sql.Rows) ([][]map[string]string, error) {
	var out [][]map[string]string
	for {
		var list []map[string]string
		for rows.Next() {
			r, err := Row(rows)
			if err != nil {
				return nil, err
			}
			list = append(list, r)
		}
		if err := rows.Err(); err != nil {
			return nil, err
		}
		out = append(out, list)
		if !rows.NextResultSet() {
			return out, rows.Err()
		}
	}
}

// Row returns the current row by column name. NULL columns are omitted.
func Row(rows *sql.Rows) (map[string]string, error) {
	names, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	values := make([]sql.NullString, len(names))
	into := make([]any, len(names))
	for i := range values {
		into[i] = &values[i]
	}
	if err := rows.Scan(into...); err != nil {
		return nil, err
	}
	out := make(map[string]string, len(names))
	for i, v := range values {
		if v.Valid {
			out[names[i]] = v.String
		}
	}
	return out, nil
}
