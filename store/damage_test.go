package store

import (
	"database/sql"
	"errors"
	"slices"
	"testing"
	"time"

	"banyan/model"
	"banyan/store/internal/sqlite"
	"banyan/tree"
)

// alter runs statements on node.db behind the store's back.
func (n *node) alter(statements string) {
	n.t.Helper()
	db := sqlite.Authoritative.Open(n.nodeFile(), 1, false)
	_, err := db.Exec(statements)
	if err := errors.Join(err, db.Close()); err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) expectDamage(id model.ContextID, want ...string) {
	n.t.Helper()
	found, err := n.Verify(n.t.Context())
	if err != nil || len(found) != min(len(want), 1) || len(n.Damaged()) != len(found) {
		n.t.Fatalf("the file has the damage %v (%v), and the tree %v; want %v", found, err, n.Damaged(), want)
	}
	if got := n.Damaged()[id].Settings; !slices.Equal(got, want) {
		n.t.Fatalf("the damaged settings are %v, want %v", got, want)
	}
}

func nodeWithOven(t *testing.T) (*node, model.ContextID) {
	n := openNode(t, Config{Dir: t.TempDir()})
	n.create("/other", deviceSchema(t), Setting{Name: "points", Value: model.Int64(1)})
	id := n.create("/oven", deviceSchema(t), Setting{Name: "note", Value: model.String("limit 81")}, Setting{Name: "password", Value: model.String("x")})
	return n, id
}

const flipNote = "UPDATE settings SET value = CAST(replace(CAST(value AS TEXT), '81', '91') AS BLOB) WHERE name = 'note'"

func TestDamagedSettingIsNamedAndNotLoaded(t *testing.T) {
	for name, c := range map[string]struct{ damage, setting string }{
		"value":       {flipNote, "note"},
		"no value":    {"UPDATE settings SET value = x'ff' WHERE name = 'note'", "note"},
		"name":        {"UPDATE settings SET name = 'nose' WHERE name = 'note'", "note"},
		"context":     {"PRAGMA foreign_keys = 0; UPDATE settings SET context = 64 WHERE name = 'note'", "note"},
		"sealed":      {"UPDATE settings SET sealed = 1 WHERE name = 'note'", "note"},
		"row":         {"DELETE FROM settings WHERE name = 'note'", "note"},
		"secret":      {"UPDATE settings SET sealed = 0 WHERE name = 'password'", "password"},
		"lost secret": {"DELETE FROM settings WHERE name = 'password'", "password"},
	} {
		t.Run(name, func(t *testing.T) {
			n, id := nodeWithOven(t)
			n.alter(c.damage)
			n = n.reopen()
			n.expectDamage(id, c.setting)
			kindIs(t, n.CheckSetting(id, c.setting), model.KindCorrupt)
			if oven, _ := n.tree.Lookup(model.MustPath("/oven")); !oven.SettingNamed(c.setting).IsNone() {
				t.Errorf("the tree has %v", oven.SettingNamed(c.setting))
			}
			if _, err := n.Secret(t.Context(), id, "password"); (err != nil) != (c.setting == "password") {
				t.Errorf("reading the secret: %v", err)
			}

			// Other changes do not approve the damage.
			n.do(Set{Target: ByID(id), Settings: []Setting{{Name: "points", Value: model.Int64(2)}}})
			n.do(Move{Target: ByID(id), Path: model.MustPath("/kiln")})
			n.expectDamage(id, c.setting)
			n = n.reopen()
			n.expectDamage(id, c.setting)

			n.do(Set{Target: ByID(id), Settings: []Setting{{Name: c.setting, Value: model.String("limit 81")}}})
			n.expectDamage(id)
			n.reopen().expectDamage(id)
		})
	}
}

func TestDamagedPathAndTags(t *testing.T) {
	n, id := nodeWithOven(t)
	tags := &model.Tags{"floor": "2"}
	n.do(Move{Target: ByID(id), Tags: tags})
	n.expectDamage(id)
	n.alter("UPDATE contexts SET path = '/ovan', tags = replace(tags, '2', '3') WHERE path = '/oven'")
	n = n.reopen()
	n.expectDamage(id, DamagedPath, DamagedTags)

	n.do(Move{Target: ByID(id), Path: model.MustPath("/oven")})
	n.expectDamage(id, DamagedTags)
	n.do(Move{Target: ByID(id), Tags: tags})
	n.expectDamage(id)
}

func TestNothingExpiresWhileASettingIsDamaged(t *testing.T) {
	n, id := nodeWithOven(t)
	n.alter(flipNote)
	var quarantined []string
	n.Quarantine(func(_ *tree.Put, damaged []string) { quarantined = damaged })
	n.do(Set{Target: ByID(id), Settings: []Setting{{Name: "points", Value: model.Int64(2)}}})
	now := time.Now()
	if cutoff := n.Cutoff(now, time.Hour); cutoff.Year() > 1970 || !slices.Equal(quarantined, []string{"note"}) {
		t.Errorf("data before %s may be deleted, and %v are quarantined", cutoff, quarantined)
	}

	n.do(Remove{Target: ByID(id)})
	n.expectDamage(id)
	if cutoff := n.Cutoff(now, time.Hour); now.Sub(cutoff) != time.Hour {
		t.Errorf("after the removal, data before %s may be deleted", cutoff)
	}
}

func TestWritesOfAReleaseWithoutChecksumsAreNoDamage(t *testing.T) {
	for name, write := range map[string]string{
		"rollback": flipNote + "; UPDATE contexts SET revision = revision + 1 WHERE path = '/oven'; UPDATE counters SET revision = revision + 1",
		"upgrade":  "ALTER TABLE contexts DROP COLUMN checksums; ALTER TABLE contexts DROP COLUMN checked",
	} {
		t.Run(name, func(t *testing.T) {
			n, id := nodeWithOven(t)
			if err := n.Close(); err != nil {
				t.Fatal(err)
			}
			n.alter(write)
			if e, err := Examine(t.Context(), n.cfg.Dir); err != nil || len(e.Damaged) > 0 {
				t.Fatalf("the stopped node has the damage %v: %v", e.Damaged, err)
			}
			n = openNode(t, Config{Dir: n.cfg.Dir})
			n.expectDamage(id)

			var layout int
			if err := n.writer.Query(func(rows *sql.Rows) error { return rows.Scan(&layout) }, "PRAGMA user_version"); err != nil || layout != 7 {
				t.Errorf("the layout is %d, which the release before refuses: %v", layout, err)
			}
			n.alter("DELETE FROM settings WHERE name = 'note'")
			n.reopen().expectDamage(id, "note")
		})
	}
}
