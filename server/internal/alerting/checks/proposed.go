package checks

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"

	"banyan/devices/profiles"
	"banyan/model"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/core/tags"
	"banyan/tree"
)

// FunctionReplay is the function with which a node asks one below it to replay changes on its
// history. It belongs to this context because a right on devices with "related" includes this
// context.
const FunctionReplay = "replay"

var replayFunction = model.Function{
	Name: FunctionReplay, Right: model.RightView, Idempotent: true,
	Description: "Counts the alerts that changed definitions and overrides would have raised in the past, with the caller's rights. It changes nothing. See banyan fleet try.",
	Parameters: []model.Field{
		{Name: "changes", Type: model.TypeTable, Description: "path, kind, setting and value, all as text and with this node's paths. No value restores the default."},
		{Name: "from", Type: model.TypeTime, Optional: true, Description: "The default is a day before until."},
		{Name: "until", Type: model.TypeTime, Optional: true, Description: "The default is now."},
	},
	Results: []model.Field{{Name: "counts", Type: model.TypeTable, Description: "For each definition or check: subject, state, alerts, before and notes."}},
}

// Proposed is the overrides as they would be after a change that is not stored.
type Proposed struct {
	service *Service
	byCheck map[string][]*override // most specific first
}

// Propose returns the stored overrides with some replaced or added.
func (s *Service) Propose(changed []*tree.Context) (*Proposed, error) {
	s.mu.Lock()
	r := resolver{overrides: maps.Clone(s.overrides)}
	s.mu.Unlock()

	for _, c := range changed {
		o, err := s.parseProposed(c)
		if err != nil {
			return nil, model.Errorf(model.KindInvalid, "%s: %w", c.Path, err)
		}
		r.overrides[c.Path] = o
	}
	r.order()
	return &Proposed{s, r.byCheck}, nil
}

// ProposeFirst returns the stored overrides with one more that takes precedence over all.
func (s *Service) ProposeFirst(c *tree.Context) (*Proposed, error) {
	o, err := s.parseProposed(c)
	if err != nil {
		return nil, err
	}
	p, err := s.Propose(nil)
	if err != nil {
		return nil, err
	}
	p.byCheck[o.check] = slices.Insert(p.byCheck[o.check], 0, o)
	return p, nil
}

// parseProposed parses an override, and validates it only against the checks of profiles and
// drivers. Otherwise an error could reveal the checks of a hidden device.
func (s *Service) parseProposed(c *tree.Context) (*override, error) {
	o, err := parseOverride(c.Path, c.SettingNamed)
	if err != nil {
		return nil, err
	}
	isNamed := func(listed profiles.DeviceCheck) bool { return listed.Name == o.check }
	if slices.ContainsFunc(slices.Concat(s.listed(s.cfg.Tree)...), isNamed) {
		err = s.validateOverride(s.cfg.Tree, o)
	}
	return o, err
}

// Rule returns a stored rule of a device or a row as it would be with the proposed overrides.
func (p *Proposed) Rule(row *tree.Context, stored *rule.Rule) *rule.Rule {
	s := p.service
	tagsOf := sync.OnceValue(func() model.Tags { return tags.NewNodeReader(s.cfg.Tree).At(row.Path) })

	var applied []*rule.Override
	for _, o := range p.byCheck[stored.Name] {
		selected := o.reaches(s.cfg.Tree, row.Path) && (o.tagsText == "" || o.tags.Matches(tagsOf()))
		if selected && o.usesPatterns() {
			selected = row.Path != stored.Device && o.matchesAttributes(s.peekAttributes(stored.Device, row))
		}
		if selected {
			applied = append(applied, &o.Override)
		}
	}
	return rule.New(stored.Check, stored.Device, applied)
}

// peekAttributes is attributesOf without side effects: it neither tracks the row nor stores its
// neighbours.
func (s *Service) peekAttributes(device model.Path, row *tree.Context) rowAttributes {
	owner, _ := s.cfg.Tree.Lookup(device)
	below, _ := device.Below(row.Path)
	learned := s.Learned.Of(Part{Device: owner.ID, Row: below, Check: settingNeighbour})
	seen := strings.Join(s.cfg.Neighbours(device, row.Path), "\n")
	alias := s.cfg.Variable(row.Path, settingAlias).Text()
	return rowAttributes{name: row.Label, segment: row.Path.Base(), alias: alias, neighbours: cmp.Or(seen, learned.Neighbours)}
}
