// Package queryfile parses and checks files of custom queries. It is pure.
//
// A file is a YAML map from a query's name to its definition:
//
//	orders:
//	  query: SELECT state, COUNT(*) AS total FROM orders GROUP BY state
//	  database: shop
//	  primary: true
//	  metrics:
//	  - state: {usage: LABEL}
//	  - total: {usage: GAUGE, description: Orders by state.}
//
// A file may come from a Secret, so errors quote only names that are valid, and no values.
package queryfile
