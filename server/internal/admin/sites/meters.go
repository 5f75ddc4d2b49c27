package sites

import (
	"fmt"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/server/internal/reporting/meterscope"
	"banyan/store"
	"banyan/tree"
)

// A meter change or meter type is needed for as long as the meter's history is read. The copy of that
// history here outlives the meter's node, so those contexts are copied to this node too.

const (
	kindMeterChange = "meter-change"
	settingMeter    = "meter"
)

// adoption is a meter change or meter type of another node, and the context that records it at this one.
type adoption struct {
	original tree.Context
	setting  string // the one that names its meters
	create   store.Create
}

// adoptMeters appends an adoption for each meter change or type below root that belongs to another node
// and concerns a meter that moves.
func (s *Service) adoptMeters(found []adoption, root model.Path, move *references.Move) []adoption {
	var records []tree.Context
	s.cfg.Tree.Walk(root, nil, func(c *tree.Context) bool {
		if (c.Schema.Kind == kindMeterChange || c.Schema.Kind == meterscope.Kind) && !controller.Own(c) {
			records = append(records, *c)
		}
		return true
	})

	for _, c := range records {
		name, meters := s.movedMeters(&c, move)
		if meters == "" {
			continue
		}

		schema := s.cfg.Kinds[c.Schema.Kind].Schema
		create := store.Create{Path: s.freeReportPath(move.To, &c, found), Label: c.Label, Schema: schema.Hash}
		for _, setting := range schema.Settings {
			value := c.SettingNamed(setting.Name)
			if setting.Name == name {
				value = model.String(meters)
			}
			if value.Type() == setting.Type {
				create.Settings = append(create.Settings, store.Setting{Name: setting.Name, Value: value})
			}
		}
		found = append(found, adoption{c, name, create})
	}
	return found
}

// movedMeters returns the setting that names the meters of a change or a type, and its text for
// those that move. That is empty if none does.
func (s *Service) movedMeters(c *tree.Context, move *references.Move) (setting, text string) {
	if c.Schema.Kind == meterscope.Kind {
		return meterscope.SettingPaths, strings.Join(s.movedPatterns(c, move), ",")
	}

	meter, known := s.meterOf(c)
	if moved, moves := move.NewPath(meter.Path); known && moves {
		text = model.Address{Path: moved, Name: meter.Name}.String()
	}
	return settingMeter, text
}

// movedPatterns returns patterns for the moved contexts that a meter type selects.
func (s *Service) movedPatterns(c *tree.Context, move *references.Move) (texts []string) {
	for _, pattern := range meterscope.Patterns(c) {
		if move.From.Contains(c.Path) && move.From.Contains(pattern.Prefix()) { // its node is retired
			texts = append(texts, pattern.String())
			continue
		}

		s.cfg.Tree.Walk(move.From, nil, func(meter *tree.Context) bool {
			if moved, moves := move.NewPath(meter.Path); moves && pattern.Matches(meter.Path) && meterscope.Reaches(c, meter) {
				texts = append(texts, moved.String())
			}
			return true
		})
	}
	return texts
}

// meterOf returns the address that the meter of another node's change has here.
func (s *Service) meterOf(change *tree.Context) (meter model.Address, known bool) {
	meter, err := model.ParseAddress(change.SettingNamed(settingMeter).Text())
	root, known := s.rootOf(s.cfg.History.Owner(change).Node, change.Path)
	if !known {
		point, _ := s.cfg.Links.PointOf(change.Path) // an export without /system mostly has the node's root
		root = point.Path
	}
	if err == nil {
		meter.Path, err = root.Join(meter.Path)
	}
	return meter, err == nil
}

// freeReportPath returns an unused path among the reports of the node, or of a meter's tenant.
func (s *Service) freeReportPath(meter model.Path, original *tree.Context, planned []adoption) model.Path {
	folder := "/reports/"
	if tenant, inside := isolation.Above(s.cfg.Tree, meter); inside {
		folder = tenant.Path.String() + folder
	}

	for n := 1; ; n++ {
		path, err := model.ParsePath(folder + original.Path.Base())
		if n > 1 || err != nil {
			path = model.MustPath(fmt.Sprintf("%s%s-%d", folder, original.Schema.Kind, n))
		}
		if !s.cfg.Router.Has(path) && !slices.ContainsFunc(planned, func(a adoption) bool { return a.create.Path == path }) {
			return path
		}
	}
}

// changesOf returns the store changes that create the adopted contexts.
func (s *Service) changesOf(adoptions []adoption) (changes []store.Change) {
	for _, a := range adoptions {
		a.create.ID = s.cfg.Commits.NewID()
		changes = append(changes, store.PutSchema{Schema: s.cfg.Kinds[a.original.Schema.Kind].Schema}, a.create)
	}
	return changes
}
