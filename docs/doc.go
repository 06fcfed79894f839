// Package docs has only tests. They generate the manual's reference tables and chart (go test ./docs -update), check its
// links, and enforce the import rules and size limits that architecture.md describes.
package docs
