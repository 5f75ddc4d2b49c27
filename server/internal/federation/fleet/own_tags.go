package fleet

import (
	"context"
	"maps"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// A site must not get an assignment's secrets by tagging itself. Sites that had them when the node first
// applied this rule to the assignment are exempt. Their IDs are in a record, which begins with
// exemptPrefix so that it is never empty.
const (
	exemptSuffix = " own tags"
	exemptPrefix = "sites"
)

// partition separates the selected sites that get an assignment from those that must not have its secrets.
func (a *assignment) partition(selected []*site, exempt []string) (admitted, barred []*site) {
	for _, s := range selected {
		if a.hasSecrets() && s.byOwnTags && !slices.Contains(exempt, s.Node.String()) {
			barred = append(barred, s)
		} else {
			admitted = append(admitted, s)
		}
	}
	return admitted, barred
}

// sitesOf lists the sites that get an assignment.
func (f *Fleet) sitesOf(a *assignment) []*site {
	f.mu.Lock()
	exempt := f.exempt[a.id]
	f.mu.Unlock()
	admitted, _ := a.partition(f.selected(a.author.Principal, a.Selection), exempt)
	return admitted
}

// exemptSites returns the IDs of an assignment's exempt sites, and updates their record. A site that
// no longer needs its own tags loses the exemption.
func (r *reconciler) exemptSites(a *assignment, selected []*site, records map[string]string) []string {
	key := a.id.String() + exemptSuffix
	stored, known := r.applied[key]
	exempt := strings.Fields(strings.TrimPrefix(stored, exemptPrefix))
	for _, s := range selected {
		switch id := s.Node.String(); {
		case !s.byOwnTags:
			exempt = slices.DeleteFunc(exempt, func(other string) bool { return other == id })
		case !known && hadSecrets(r.applied[target{a.id, s.Node}.key()]):
			exempt = append(exempt, id)
		}
	}
	records[key] = strings.Join(append([]string{exemptPrefix}, exempt...), " ")
	return exempt
}

func barredOutcome(s *site) *outcome {
	detail := "only its own tags select it, and the assignment has secrets; tag it here: banyan tags " + s.root.String() + " KEY=VALUE"
	return &outcome{site: s, plan: &plan{}, state: stateUnmanaged, detail: detail, barred: true}
}

// checkOwnTags lists the sites that get an assignment's secrets only because of their own tags.
func (f *Fleet) checkOwnTags(_ context.Context, by access.Principal) (found []doctor.Finding) {
	f.mu.Lock()
	reports := maps.Clone(f.reports)
	f.mu.Unlock()

	d := f.cfg.Router.Decider()
	for _, c := range assignmentsIn(f.cfg.Tree) {
		if renewedIn(c.SettingNamed) == "" || !f.sees(by, &c, model.EntrySetting, settingTags) {
			continue
		}
		var sites []string
		for _, o := range reports[c.ID] {
			if o.site.byOwnTags && !o.barred && controller.Sees(d, by, &o.site.system) {
				sites = append(sites, o.site.root.String())
			}
		}
		if len(sites) > 0 {
			const remedy = "tag each one here with `banyan tags SITE KEY=VALUE`; if it should not have the secrets, set its mount's ignore_own_tags, and replace them"
			list := controller.Clip(strings.Join(sites, ", "), maxDetail)
			found = append(found, doctor.Found("assignments", doctor.Warning, remedy, "%s has secrets, and selects these sites only by their own tags: %s", c.Path, list))
		}
	}
	return found
}
