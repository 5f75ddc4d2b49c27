//go:build !sqlite_fts5 && !fts5 && !libsqlite3

package server

import "banyan/model"

// checkBuild refuses to create or run a node, which would fail later with "no such module: fts5".
// The client commands of such a program work.
func checkBuild() error {
	return &model.Error{
		Kind: model.KindUnsupported, Detail: "this program was built without the tag sqlite_fts5, so it cannot run a node",
		Remedy: "build it with `make install`, or `go install -tags sqlite_fts5 ./cmd/banyan`",
	}
}
