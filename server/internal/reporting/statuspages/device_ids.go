package statuspages

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

// deviceIDs holds the ID of the device in each row of a page, by rowKey. Paths are not enough: a move
// at a lower tier rewrites no setting here, and another device can then take the row's path.
type deviceIDs map[string]model.ContextID

// rowKey returns a hash of a row's path. The path itself would be visible in the list of changes,
// which masks only the settings that a move rewrites.
func rowKey(path model.Path) string {
	sum := sha256.Sum256([]byte(path.String()))
	return hex.EncodeToString(sum[:8])
}

func deviceIDsOf(page *tree.Context) deviceIDs {
	ids := deviceIDs{}
	_ = json.Unmarshal([]byte(page.SettingNamed(settingChosen).Text()), &ids) // a row without an ID uses its path
	return ids
}

func (ids deviceIDs) value() model.Value {
	text, _ := json.Marshal(ids) // IDs can always be encoded
	return model.String(string(text))
}

// recordDeviceIDs records the IDs of the devices that are now at the paths of the proposed rows. A
// row with no device at its path keeps its old ID.
func recordDeviceIDs(p *controller.Proposal) {
	rows, given := p.Given(settingServices)
	if !given {
		return
	}
	before, ids := deviceIDs{}, deviceIDs{}
	if p.At != nil {
		before = deviceIDsOf(p.At)
	}

	all, _ := parseServices(rows) // checkServices has accepted them
	for _, svc := range all {
		for _, path := range svc.paths {
			key := rowKey(path)
			if device, readable := findDevice(p.Tree, p.Rights, p.By, path); readable {
				ids[key] = device.ID
			} else if id, known := before[key]; known {
				ids[key] = id
			}
		}
	}
	p.Settings = append(p.Settings, model.Argument{Name: settingChosen, Value: ids.value()})
}

// locate returns the device of a row wherever it is now, if the author may read it there.
func (s *Service) locate(ids deviceIDs, rights *access.Decider, author access.Principal, row model.Path) (tree.Context, bool) {
	id, known := ids[rowKey(row)]
	if now, moving := isolation.Moving(s.cfg.Tree, row); moving { // its device gets a new ID
		return findDevice(s.cfg.Tree, rights, author, now)
	}
	if !known { // a move or a handover through this node has just rewritten the row
		return findDevice(s.cfg.Tree, rights, author, row)
	}
	for _, path := range append([]model.Path{row}, s.cfg.Tree.ByID(id)...) {
		if device, readable := findDevice(s.cfg.Tree, rights, author, path); readable && device.ID == id {
			return device, true
		}
	}
	return tree.Context{}, false
}

// updatePaths stores the current paths of a page's devices in its rows. Rendering does not depend on
// it, because it finds devices by ID.
func (s *Service) updatePaths(ctx context.Context, page *tree.Context) {
	author, present := s.authorOf(page)
	table := page.SettingNamed(settingServices).Table()
	if !present || table == nil {
		return
	}

	before := deviceIDsOf(page)
	ids := deviceIDs{}
	rights := s.cfg.Decider()
	deviceAt := slices.Index(table.Columns, serviceColumns[1])
	updated := &model.Table{Columns: table.Columns}
	for _, row := range table.Rows {
		path, _ := model.ParsePath(strings.TrimSpace(row[deviceAt].Text())) // Check has accepted it
		device, found := s.locate(before, rights, author, path)
		if found {
			ids[rowKey(device.Path)] = device.ID
		} else if id, known := before[rowKey(path)]; known {
			ids[rowKey(path)] = id
		}
		if found && device.Path != path {
			row = slices.Clone(row)
			row[deviceAt] = model.String(device.Path.String())
		}
		updated.Rows = append(updated.Rows, row)
	}
	rows := model.TableValue(updated)
	if ids.value().Equal(before.value()) && rows.Equal(page.SettingNamed(settingServices)) {
		return
	}

	settings := []store.Setting{{Name: settingServices, Value: rows}, {Name: settingChosen, Value: ids.value()}}
	set := store.Set{Target: controller.Target(page), Settings: settings, Expected: page.Version}
	if _, err := s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{set}}); err != nil {
		s.cfg.Log.Debug("the new paths of a page's devices are not stored yet", "page", page.Path, "error", err)
	}
}
