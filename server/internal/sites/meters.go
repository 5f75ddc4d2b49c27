package sites

import (
	"fmt"
	"slices"

	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/server/internal/references"
	"banyan/server/internal/tenancy"
	"banyan/store"
	"banyan/tree"
)

// A recorded meter change is needed for as long as the meter's past is read. That past outlives its
// node here, so the change is recorded here too.

const (
	kindMeterChange = "meter-change"
	settingMeter    = "meter"
)

// adoption is a meter change of another node, and the context that records it at this one.
type adoption struct {
	original tree.Context
	create   store.Create
}

// adoptMeterChanges adds to a plan the changes that other nodes below a root have of meters that move.
func (s *Service) adoptMeterChanges(found []adoption, root model.Path, move *references.Move) []adoption {
	var changes []tree.Context
	s.cfg.Tree.Walk(root, nil, func(c *tree.Context) bool {
		if c.Schema.Kind == kindMeterChange && !controller.Own(c) {
			changes = append(changes, *c)
		}
		return true
	})

	schema := s.cfg.Kinds[kindMeterChange].Schema
	for _, c := range changes {
		meter, known := s.meterOf(&c)
		moved, moves := move.NewPath(meter.Path)
		if !known || !moves {
			continue
		}

		create := store.Create{Path: s.freeReportPath(moved, c.Path.Base(), found), Label: c.Label, Schema: schema.Hash}
		for _, setting := range schema.Settings {
			value := c.SettingNamed(setting.Name)
			if setting.Name == settingMeter {
				value = model.String(model.Address{Path: moved, Name: meter.Name}.String())
			}
			if value.Type() == setting.Type {
				create.Settings = append(create.Settings, store.Setting{Name: setting.Name, Value: value})
			}
		}
		found = append(found, adoption{c, create})
	}
	return found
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
func (s *Service) freeReportPath(meter model.Path, name string, planned []adoption) model.Path {
	folder := "/reports/"
	if tenant, inside := tenancy.Above(s.cfg.Tree, meter); inside {
		folder = tenant.Path.String() + folder
	}

	for n := 1; ; n++ {
		path, err := model.ParsePath(folder + name)
		if n > 1 || err != nil {
			path = model.MustPath(fmt.Sprintf("%s%s-%d", folder, kindMeterChange, n))
		}
		if !s.cfg.Router.Has(path) && !slices.ContainsFunc(planned, func(a adoption) bool { return a.create.Path == path }) {
			return path
		}
	}
}

// changesOf returns the commit's changes that make adoptions.
func (s *Service) changesOf(adoptions []adoption) (changes []store.Change) {
	for i, a := range adoptions {
		if a.create.ID = s.cfg.Commits.NewID(); i == 0 {
			changes = append(changes, store.PutSchema{Schema: s.cfg.Kinds[kindMeterChange].Schema})
		}
		changes = append(changes, a.create)
	}
	return changes
}
