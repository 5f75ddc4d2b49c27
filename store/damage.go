package store

import (
	"context"
	"database/sql"
	"maps"
	"slices"

	"banyan/model"
	"banyan/tree"
)

// Damage names the settings of a context that fail their checksums. Their values are never loaded.
// Storing or resetting a setting repairs it.
type Damage struct {
	ID       model.ContextID
	Path     model.Path
	Settings []string // sorted; may include DamagedPath and DamagedTags

	stored []model.Value // by the schema's index, as they were before the quarantine
}

const selectSettings = "SELECT context, name, sealed, value FROM settings"

// settingRow is a row of the settings table. Its value is valid until the next row is read.
type settingRow struct {
	context, sealed int64
	name            string
	value           sql.RawBytes
}

func (r *settingRow) scan(rows *sql.Rows) error {
	return rows.Scan(&r.context, &r.name, &r.sealed, &r.value)
}

// checker compares the stored settings of one context with its checksums while they are loaded.
type checker struct {
	unseen  checksums
	damaged []string
}

func newChecker(row *contextRow) checker {
	c := checker{unseen: slices.Clone(row.sums)}
	c.isIntact(DamagedPath, false, []byte(row.path.String()))
	c.isIntact(DamagedTags, false, []byte(row.tags))
	return c
}

func (c *checker) isIntact(name string, sealed bool, value []byte) bool {
	intact := c.unseen.match(name, sealed, value)
	c.unseen.put(name, false, nil)
	if !intact {
		c.damaged = append(c.damaged, name)
	}
	return intact
}

// load gives a context one of its settings, unless that is damaged or secret.
func (c *checker) load(put *tree.Put, r *settingRow) error {
	if c.unseen != nil && put.Schema.SettingIndex(r.name) < 0 {
		return nil // the name is damaged, so finish misses the setting
	}
	if !c.isIntact(r.name, r.sealed != 0, r.value) || r.sealed != 0 {
		return nil
	}
	return setValue(put, r.name, r.value)
}

// finish returns the damage of a context whose rows were all loaded. Its Settings are nil if there is none.
func (c *checker) finish(put *tree.Put) Damage {
	for i := 0; len(c.unseen) > 0 && i < len(put.Schema.Settings); i++ {
		c.isIntact(put.Schema.Settings[i].Name, false, nil)
	}
	slices.Sort(c.damaged)
	return Damage{ID: put.ID, Path: put.Path, Settings: c.damaged}
}

// Quarantine sets the function that keeps a context with damaged settings from doing harm, by changing
// what the tree gets. Without one, those settings have their defaults. Call it before Own.
func (s *Store) Quarantine(disable func(put *tree.Put, damaged []string)) {
	s.quarantine.Store(&disable)
}

func (s *Store) disable(put *tree.Put, d *Damage) {
	if disable := s.quarantine.Load(); disable != nil {
		d.stored = slices.Clone(put.Settings)
		(*disable)(put, d.Settings)
	}
}

// Damaged returns the contexts that were loaded with damaged settings, and are not yet repaired or removed.
// The caller must not change the result.
func (s *Store) Damaged() map[model.ContextID]Damage {
	if all := s.damaged.Load(); all != nil {
		return *all
	}
	return nil
}

// AsStored returns a context whose intact settings have their stored values, instead of those of its
// quarantine. A repair is validated against those.
func (s *Store) AsStored(c *tree.Context) *tree.Context {
	d := s.Damaged()[c.ID]
	if d.Settings == nil {
		return c
	}
	stored := *c
	stored.Settings = make([]model.Value, len(c.Schema.Settings))
	copy(stored.Settings, d.stored)
	for i := range c.Settings {
		if slices.Contains(d.Settings, c.Schema.Settings[i].Name) {
			stored.Settings[i] = c.Settings[i]
		}
	}
	return &stored
}

// CheckSetting returns an error if a setting is among the Damaged. The empty name asks about all of a context.
func (s *Store) CheckSetting(id model.ContextID, name string) error {
	d := s.Damaged()[id]
	for _, damaged := range d.Settings {
		if name == "" || name == damaged {
			return &model.Error{
				Kind: model.KindCorrupt, Path: d.Path, Name: name, Detail: "the stored setting " + damaged + " is damaged",
				Remedy: "set it again; `banyan doctor` lists all damaged settings",
			}
		}
	}
	return nil
}

// Verify reads all contexts from the file, and returns those with damaged settings, in no order.
func (s *Store) Verify(ctx context.Context) ([]Damage, error) {
	_, damaged, err := s.readOwn(ctx)
	return slices.Collect(maps.Values(damaged)), err
}

// knownDamage is Store.Damaged as of this transaction.
func (t *Transaction) knownDamage() map[model.ContextID]Damage {
	if t.damaged != nil {
		return t.damaged
	}
	return t.store.Damaged()
}

// noteDamage records what the transaction has found of a context. Commit publishes it.
func (t *Transaction) noteDamage(d Damage) {
	all := t.knownDamage()
	if _, known := all[d.ID]; !known && d.Settings == nil {
		return
	}

	if t.damaged == nil {
		t.damaged = map[model.ContextID]Damage{}
		maps.Copy(t.damaged, all)
	}
	t.damaged[d.ID] = d
	if d.Settings == nil {
		delete(t.damaged, d.ID)
	}
}
