package fleet

import "banyan/model"

// Enforced returns the paths in this node's tree that an assignment keeps as it has them, each with the
// path of that assignment.
func (f *Fleet) Enforced() map[model.Path]model.Path {
	enforced := map[model.Path]model.Path{}
	for _, stored := range assignmentsIn(f.cfg.Tree) {
		a, err := newAssignment(f.cfg.Tree, f.cfg.Router.Decider(), stored.Path, stored.SettingNamed, "")
		if err != nil || !a.enabled || !a.enforce {
			continue
		}
		for _, s := range f.sitesOf(a) {
			if !f.variable(a.author.Principal, &s.system, variableManaged).Value.Bool() {
				continue
			}
			for path := range a.paths {
				if here, err := s.root.Join(path); err == nil {
					enforced[here] = stored.Path
				}
			}
		}
	}
	return enforced
}
