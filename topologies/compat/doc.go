// Package compat compares this checkout with a released commit: its commands and flags, HTTP
// routes and fields, and metrics must still exist, its data directories and
// backups must open, its nodes must link with today's, and its clusters must upgrade under load.
//
// The package holds tests only and builds nothing. `make compat` builds both programs, checks the
// .proto files with buf, and runs these tests once for each release.
package compat
