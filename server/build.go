//go:build sqlite_fts5 || fts5 || libsqlite3

package server

// checkBuild accepts this program: its SQLite has the full-text index.
func checkBuild() error { return nil }
