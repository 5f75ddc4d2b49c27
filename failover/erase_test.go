package failover_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/store"
)

// awaitGone waits until no file of any member has a text.
func (g *group) awaitGone(text string) {
	g.Helper()
	for _, m := range g.members {
		eventually(g.T, "erasing", func() error {
			return filepath.WalkDir(m.dir, func(name string, _ fs.DirEntry, _ error) error {
				if content, _ := os.ReadFile(name); bytes.Contains(content, []byte(text)) {
					return fmt.Errorf("%s has it", name)
				}
				return nil
			})
		})
	}
}

func TestErasedDataLeavesEveryMember(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := &group{T: t, tail: 10_000}
	g.found(3)
	g.transferTo(g.members[1])
	check(t, g.members[0].stop()) // it would hold its log for those who just joined
	g.start(g.members[0])
	commit := func(changes ...store.Change) {
		g.asLeader("committing", func(l *leader) error {
			_, err := l.Committer.Submit(t.Context(), store.Commit{Class: store.ClassSettings, Changes: changes})
			return err
		})
	}

	const oldKey = "PRIVATE KEY of the former root"
	for _, key := range []string{oldKey, "PRIVATE KEY of today"} {
		g.asLeader("sharing", func(l *leader) error { return l.term.Share("root.pem", []byte(key)) })
	}
	g.awaitGone(base64.StdEncoding.EncodeToString([]byte(oldKey)))

	commit(store.PutRecord{Space: "changes", Key: "1", Value: []byte("a canary")})
	commit(store.Erasure, store.DeleteRecord{Space: "changes", Key: "1"})
	g.awaitGone("a canary")

	g.write(0, 3)
	g.hasAll(g.transferTo(g.members[2]), 3)
}
