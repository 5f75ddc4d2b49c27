package blind

import (
	"banyan/internal/liveness"
	"banyan/model"
)

// Watched is a value with the definition that watches it.
type Watched struct {
	Definition model.Path
	At         model.Address // without a name if it stands for values beyond the limit of the monitor
}

// Unnoticed lists the pushed values that have neither a known rhythm, nor an expiry, nor missing_for.
func (m *Monitor) Unnoticed() (all []Watched) {
	for _, q := range m.equipment {
		for _, g := range q.groups {
			if g.overflowScan == m.scan {
				all = append(all, Watched{g.definition, model.Address{Path: q.subject}})
			}
			if !q.pushes || q.condition.expiry > 0 {
				continue
			}
			for _, t := range g.trackers {
				if !t.KnowsRhythm() && t.Told == "" && !t.missingFor {
					all = append(all, Watched{g.definition, t.at})
				}
			}
		}
	}
	return all
}

// Broken lists the values that cannot be judged now, however briefly, except during a pause that is
// known to recur. Below a wildcard, it omits those that were never good or whose loss was accepted.
func (m *Monitor) Broken() (all []Watched) {
	for _, q := range m.equipment {
		for _, g := range q.groups {
			for _, t := range g.trackers {
				isUnusual := t.state == liveness.Broken && (!t.WasGood || t.Bad.Length >= t.AllowedBad(0))
				counts := t.WasGood || !g.wildcard
				if t.Told != "" || counts && isUnusual {
					all = append(all, Watched{g.definition, t.at})
				}
			}
		}
	}
	return all
}
