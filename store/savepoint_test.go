package store

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"

	"github.com/google/go-cmp/cmp"
)

// randomRequest returns a commit like those of users, which may be refused at any of its steps.
func randomRequest(n *node, r *rand.Rand, schema *model.Schema) Commit {
	c := Commit{Class: ClassPeople, Changes: []Change{Audit{Operation: "set", What: fmt.Sprint(r.Int())}}}
	for range 1 + r.IntN(2) {
		path := model.MustPath("/" + string(rune('a'+r.IntN(3))))
		set := Set{Target: At(path), Settings: []Setting{{Name: "points", Value: model.Int64(r.Int64())}}}
		switch r.IntN(8) {
		case 0:
			c.Changes = append(c.Changes, TrimAudit{Through: n.AuditHead().Seq})
		case 1, 2:
			c.Changes = append(c.Changes, randomChange(n, r, []*model.Schema{schema}))
		case 3:
			set.Settings = append(set.Settings, Setting{Name: "note", Value: model.Int64(1)})
		case 4, 5:
			current, _ := n.tree.Lookup(path)
			set.Expected = current.Version
		}
		c.Changes = append(c.Changes, set)
	}
	if r.IntN(2) == 0 {
		c.Changes = slices.Insert(c.Changes, 1+r.IntN(len(c.Changes)), Change(PutRecord{"space", fmt.Sprint(r.Int()), nil}))
	}

	id := RequestID{byte(r.Int()), byte(r.IntN(4))}
	if r.IntN(2) == 0 {
		c.Start = &RequestStart{ID: id, Digest: []byte{1}}
	}
	if r.IntN(3) == 0 {
		c.Done = &RequestDone{ID: id}
	}
	return c
}

// applyAlone gives a commit a transaction of its own, which is rolled back if it is refused.
func (n *node) applyAlone(c *Commit) (refusal error) {
	tx, err := n.Begin()
	if err != nil {
		n.t.Fatal(err)
	}
	defer tx.Rollback()

	if _, refusal = tx.Apply(c); refusal != nil {
		return refusal
	}
	if err := tx.CommitUnseen(tx.change + 1); err != nil {
		n.t.Fatal(err)
	}
	return nil
}

// A group leaves what its commits would leave one by one, except for the change numbers.
func TestGroupEqualsItsCommitsOneByOne(t *testing.T) {
	needs.Time(t)
	r, schema := seedtest.Rand(t), deviceSchema(t)
	open := func() *node {
		n := openNode(t, Config{Dir: t.TempDir(), Random: func() uint64 { return 4 }})
		for _, path := range []string{"/a", "/b", "/c"} {
			n.create(path, schema)
		}
		return n
	}
	grouped, single := open(), open()
	tables := regexp.MustCompile(`(?m)^(settings|audit|requests)\b.*`)
	rows := func(n *node) []string {
		return tables.FindAllString(dumpFile(t, filepath.Join(n.cfg.Dir, "node.db")), -1)
	}

	for range 40 {
		commits := make([]Commit, 10)
		for i := range commits {
			commits[i] = randomRequest(grouped, r, schema)
		}
		_, refusals := grouped.submit(commits...)
		for i := range commits {
			if alone := single.applyAlone(&commits[i]); fmt.Sprint(alone) != fmt.Sprint(refusals[i]) {
				t.Fatalf("in a group: %v; alone: %v", refusals[i], alone)
			}
		}
		if diff := cmp.Diff(rows(single), rows(grouped)); diff != "" {
			t.Fatalf("-alone +in a group:\n%s", diff)
		}
	}

	if len(rows(grouped)) == 0 {
		t.Error("no rows were compared")
	}
	if diff := cmp.Diff(dump(grouped.tree), dump(grouped.reopen().tree)); diff != "" {
		t.Errorf("after a restart (-before +after):\n%s", diff)
	}
}

func TestSchemaOfARefusedCommitIsNotStored(t *testing.T) {
	n, schema := openNode(t, Config{Dir: t.TempDir()}), deviceSchema(t)
	create := Create{ID: n.NewID(), Path: model.MustPath("/a"), Schema: schema.Hash}

	_, refusals := n.submit(Commit{Changes: []Change{PutSchema{schema}, create, create}}, Commit{Changes: []Change{create}})
	kindIs(t, refusals[0], model.KindExists)
	kindIs(t, refusals[1], model.KindNotFound)
}

func TestSetWithItsSchemaStillEncryptsSecrets(t *testing.T) {
	n, schema := openNode(t, Config{Dir: t.TempDir(), Sealer: xorSealer{}}), deviceSchema(t)
	settings := []Setting{{Name: "note", Value: model.String("plain")}, {Name: "password", Value: model.String("hunter2")}}

	c, err := n.Prepare(t.Context(), Commit{Changes: []Change{Set{Target: ByID(n.create("/a", schema)), Schema: schema, Settings: settings}}})
	if err != nil {
		t.Fatal(err)
	}
	if raw, err := c.Marshal(); err != nil || strings.Contains(string(raw), "hunter2") {
		t.Errorf("the commit is %q (%v)", raw, err)
	}
}
