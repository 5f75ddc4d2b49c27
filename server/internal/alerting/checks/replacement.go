package checks

import (
	"slices"
	"strings"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// replaced reports whether another row has taken the place of one that is gone. If it is the same
// part under a new name, the new row inherits what the checks have learned.
func (s *Service) replaced(path model.Path, p Part, r *rule.Rule) bool {
	m := s.Learned.Of(p)
	_, hasTable := s.cfg.Tree.Lookup(path.Parent())
	if r.Replaceable && hasTable && !m.Inherited { // the driver has never seen an inherited part, so it cannot miss it
		return true
	}
	if m.Identity == "" && !m.Inherited {
		return false
	}

	rows := controller.DirectlyBelow(s.cfg.Tree, path.Parent())
	at := slices.IndexFunc(rows, func(row tree.Context) bool {
		// A row keeps its path when its label changes, but another node names it after the new label.
		sameLabel := m.Inherited && m.Label != "" && row.Label == m.Label
		return sameLabel || m.Identity != "" && s.Identity(row.Path, r) == m.Identity
	})
	if at >= 0 {
		s.inheritFromRenamed(p, r.Device, rows[at].Path)
	}
	return at >= 0
}

// inheritFromRenamed copies to a row what all checks have learned about the part under its former
// name.
func (s *Service) inheritFromRenamed(former Part, device, to model.Path) {
	keys := []string{settingNeighbour}
	rules, _ := s.Rules(to)
	for _, r := range rules {
		keys = append(keys, checkKey(r.Name, r.Variable))
	}

	row, _ := device.Below(to)
	for _, key := range keys {
		known := s.Learned.Of(Part{Device: former.Device, Row: former.Row, Check: key})
		known.Expected = false // each check decides that for the new row
		s.Learned.Change(Part{Device: former.Device, Row: row, Check: key}, func(m *Memo) { m.inherit(known) })
	}
	s.rebind(device)
}

// formerCheck returns a placeholder for the check of a used part that has disappeared together with
// its check, as when replacement hardware gets another profile. It returns nil if a user chose the
// profile, and so ended the check on purpose.
func (s *Service) formerCheck(path model.Path, p Part) *rule.Rule {
	s.mu.Lock()
	d := s.deviceAt(path)
	s.mu.Unlock()
	m := s.Learned.Of(p)
	if d == nil || !m.InUse {
		return nil
	}
	c, _ := s.cfg.Tree.Lookup(d.path)
	if c.Schema == nil || c.SettingNamed(devices.SettingProfile).Text() != "" && !m.Inherited {
		return nil
	}

	name, variable, _ := strings.Cut(p.Check, " ")
	return rule.New(&rule.Check{DeviceCheck: &profiles.DeviceCheck{Name: name, Variable: variable}}, d.path, nil)
}

// Identity returns the values by which a check recognizes a row after a rename. It is empty if any
// of them is empty.
func (s *Service) Identity(row model.Path, r *rule.Rule) string {
	var values []string
	for _, name := range controller.SplitList(r.Identity) {
		read, _ := s.cfg.Tree.Read(model.Address{Path: row, Name: name})
		if v := read.Sample.Value; v.IsNone() || v.String() == "" {
			return ""
		}
		values = append(values, read.Sample.Value.String())
	}
	return strings.Join(values, " ")
}
