package access

import "banyan/model"

// ExportsThatGive returns the names of the exports through which a peer has a right on an entity.
// Permission to open tunnels counts only in those exports, so that one export's permission cannot be
// combined with another's right.
func (d *Decider) ExportsThatGive(who Principal, e Entity, need model.Right) (names []string) {
	grant := d.grantOf(&who)
	if grant == nil {
		return nil
	}
	e.resolve(d.subjects)
	for _, s := range grant.Exports {
		if s.rightOn(&e) >= need {
			names = append(names, s.name)
		}
	}
	return names
}
