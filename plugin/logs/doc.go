// Package logs merges the logs of several instances in timestamp order.
package logs
