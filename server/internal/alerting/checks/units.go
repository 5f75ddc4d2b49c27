package checks

import (
	"cmp"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/checks/threshold"
	"banyan/server/internal/core/controller"
)

// removeUnits converts the thresholds that are given with a unit to that of the override's check.
func (s *Service) removeUnits(by access.Principal, o *override, given controller.Arguments) error {
	for _, name := range []string{settingWarning, settingCritical, settingHysteresis} {
		if text := given.Text(name, ""); threshold.HasUnit(text) {
			plain, err := threshold.Plain(name, text, s.unitsOf(by, o))
			if err != nil {
				return err
			}
			given[name] = model.String(plain)
		}
	}
	return nil
}

// unitsOf returns the unit of an override's check in each row of its target that the caller sees.
func (s *Service) unitsOf(by access.Principal, o *override) (units []string) {
	for _, state := range s.cfg.Engine().CheckStates(o.target) {
		c, there := s.cfg.Tree.Lookup(state.Path)
		if !there || state.Rule.Name != o.check || !controller.Sees(s.cfg.Router.Decider(), by, &c) {
			continue
		}
		if i := c.Schema.VariableIndex(state.Rule.Variable); i >= 0 {
			units = append(units, cmp.Or(state.Rule.Unit, threshold.UnitOf(&c.Schema.Variables[i])))
		}
	}
	return units
}
