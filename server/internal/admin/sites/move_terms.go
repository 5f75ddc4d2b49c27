package sites

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/federation/enrolment"
)

// termsOf returns the tags and restrictions that are set on the site's old mount.
func (s *Service) termsOf(m *siteMove) (terms []model.Argument) {
	mount, there := tags.NewNodeReader(s.cfg.Tree).MountAt(m.From)
	if !there {
		return nil
	}
	for _, term := range enrolment.MountTerms {
		value := mount.SettingNamed(term.Name)
		if !value.IsNone() && !value.Equal(term.Default) && !value.Equal(model.String("")) {
			terms = append(terms, model.Argument{Name: term.Name, Value: value})
		}
	}
	return terms
}

// carriedTerms returns the terms that the region's invitation gives the new mount.
func (s *Service) carriedTerms(m *siteMove) []model.Argument {
	return slices.DeleteFunc(s.termsOf(m), func(term model.Argument) bool { return !s.carries(m, term.Name) })
}

// carries reports whether the region's invitation accepts a setting of the mount. A site that has
// arrived is not invited again.
func (s *Service) carries(m *siteMove, setting string) bool {
	region, there := s.linksAt(m.Region)
	if !there || s.hasArrived(m) {
		return false
	}
	at := region.Schema.FunctionIndex(access.FunctionInviteProbe)
	return at >= 0 && slices.ContainsFunc(region.Schema.Functions[at].Parameters, func(p model.Field) bool { return p.Name == setting })
}

// lostRestriction returns the name of a restriction of the old mount that the new one is not seen to have.
func (s *Service) lostRestriction(m *siteMove) string {
	mount, there := tags.NewNodeReader(s.cfg.Tree).MountAt(m.To)
	for _, term := range s.termsOf(m) {
		isKept := there && mount.SettingNamed(term.Name).Equal(term.Value)
		if !isKept && term.Name != tags.SettingSiteTags { // tags may also come from a folder
			return term.Name
		}
	}
	return ""
}
