package access

import (
	"cmp"

	"banyan/model"
)

// Omission is a user-readable reason why a selection omits something. It is empty if nothing is
// omitted.
type Omission string

// Reasons for omitting a context, or an entry of a selected context.
const (
	OmittedPath      Omission = "no pattern of the export selects it"
	OmittedSubject   Omission = "it is about something that is not exported"
	OmittedKind      Omission = "its kind is not among the exported kinds"
	OmittedExcept    Omission = "contexts of its kind are left out"
	OmittedPeople    Omission = "users and roles are not exported"
	OmittedIncidents Omission = "incidents are not exported while allow_incidents is false"
	OmittedSort      Omission = "the export omits all entries of this type"
	OmittedSecret    Omission = "secrets are not shown"
	OmittedName      Omission = "it is hidden by name"
)

// Omits returns the reason why the context with this path and kind is not selected, or "" if it is.
func (s *Selection) Omits(path model.Path, kind string) Omission {
	e := Entity{Path: path, Kind: kind}
	if s.Varies(kind) && kind != KindAlert {
		if e.Subject = s.subjects.Of(path); e.Subject == nil {
			return OmittedSubject // it was removed, and may have been about anything
		}
	}
	return s.omits(&e)
}

func (s *Selection) omits(e *Entity) Omission {
	for _, p := range s.parts {
		if p.rightOn(e) == model.RightNone {
			if e.Subject != nil && matchesAny(p.matchers, textOf(e.Path)) {
				return OmittedSubject
			}
			return OmittedPath
		}
		if why := p.omitsKind(e.Path, e.Kind); why != "" {
			return why
		}
		if p.namesExcepted(e.Subject, cmp.Or(s.subjects, e.kinds)) {
			return OmittedSubject
		}
	}
	if s.omitsQuote(e) {
		return OmittedSubject
	}
	return ""
}

func (p *part) omitsKind(path model.Path, kind string) Omission {
	switch {
	case len(p.kinds) > 0 && !p.kinds[kind]:
		return OmittedKind
	case p.except[kind]:
		return OmittedExcept
	case p.people != nil && p.people.contains(path, kind):
		return OmittedPeople
	case p.withholdsIncident(path, kind):
		return OmittedIncidents
	}
	return ""
}

// OmitsEntity returns the reason why a setting, variable, function or event of a selected context
// is omitted, or "" if it is not. See HidesEntity.
func (s *Selection) OmitsEntity(kind string, sort model.EntrySort, name string, secret bool) Omission {
	if sort > model.EntryEvent {
		sort = model.EntryUnknown
	}
	for _, p := range s.parts {
		switch {
		case p.without[sort]:
			return OmittedSort
		case secret && !p.secrets:
			return OmittedSecret
		case p.hides(kind, name):
			return OmittedName
		}
	}
	return ""
}

// MostOver returns the effective right when right is granted over a link on the context with this
// path and kind. Protected areas are limited to view, and administer applies only to users and
// roles.
func (d *Decider) MostOver(right model.Right, path model.Path, kind string) model.Right {
	switch {
	case d.links.contains(path, kind) || d.ownNode.contains(path, kind):
		return min(right, model.RightView)
	case !d.users.contains(path, kind):
		return min(right, model.RightConfigure)
	case right < model.RightAdminister:
		return min(right, model.RightView)
	}
	return right
}
