package subjects

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/tree"
)

// Walker is the part of a tree that a Sight needs.
type Walker interface {
	Walk(path model.Path, descend func(model.Path) bool, visit func(*tree.Context) bool)
}

// Sight decides what one reader may know about the other contexts that a visible alert refers to.
// The reader is a user or an export. Its methods must not be called during a walk.
type Sight struct {
	Tree Walker
	Sees func(access.Entity) bool
	// IsExport means that the reader is another node, which may know more than this one.
	IsExport bool
}

// SightOf returns the sight of a principal.
func SightOf(t Walker, d *access.Decider, who access.Principal) Sight {
	return Sight{Tree: t, Sees: func(e access.Entity) bool {
		return d.Decide(access.Question{Principal: who, Entity: e, Need: model.RightView}).Allowed
	}}
}

// seesAllAlerts reports whether the reader gets the alerts about every device of the node at root, which
// name them all anyway.
func (s Sight) seesAllAlerts(root model.Path) bool {
	return s.Sees(access.EveryAlert(below(root, deviceDown), root))
}

// knowsSite reports whether the reader would see an alert that the site at a mount point is
// unreachable.
func (s Sight) knowsSite(alert access.Entity, site model.Path) bool {
	subject := *alert.Subject
	subject.Sites = []model.Path{site}
	alert.Subject = &subject
	return s.Sees(alert)
}

// knownSites filters the mount points of an alert link-down, which are paths of its owner.
func (s Sight) knownSites(alert access.Entity, sites []string) []string {
	return slices.DeleteFunc(slices.Clone(sites), func(site string) bool { return !s.knowsSite(alert, below(alert.Subject.Root, site)) })
}

// MaskEvent leaves the hidden mount points out of a visible transition of link-down, whose definition
// is at path. It gives the event other fields, and does not change those that it had.
func (s Sight) MaskEvent(x *Index, path model.Path, e *model.KeptEvent) {
	at := severalSitesIn(e)
	if at < 0 {
		return
	}
	if alert := x.AlertOf(path, e); len(alert.Subject.Sites) > 0 {
		known := s.knownSites(alert, strings.Split(e.Fields[at].Value.Text(), ","))
		e.Fields = slices.Clone(e.Fields)
		e.Fields[at].Value = model.String(strings.Join(known, ","))
	}
}

// MayBeMasked is a cheap test that is true for every event that MaskEvent can change.
func MayBeMasked(e *model.KeptEvent) bool { return severalSitesIn(e) >= 0 }

// severalSitesIn returns the index of a transition's FieldSites if that lists several, or else -1.
func severalSitesIn(e *model.KeptEvent) int {
	if !strings.HasPrefix(e.Name, EventPrefix) {
		return -1
	}
	return slices.IndexFunc(e.Fields, func(f model.Argument) bool { return f.Name == FieldSites && strings.Contains(f.Value.Text(), ",") })
}

// knowsCause reports whether the reader may know the device or site whose outage explains an alert.
func (s Sight) knowsCause(of *access.Subject, cause model.Path) bool {
	if cause.Contains(of.Path) || s.Sees(access.Entity{Path: cause}) {
		return true
	}
	about := func(definition string, subject model.Path) access.Entity {
		return entityOf(below(of.Root, definition), access.Subject{Kind: access.KindOpenAlert, Root: of.Root, Path: subject})
	}
	return s.Sees(about(deviceDown, cause)) || !below(of.Root, "/devices").Contains(cause) && s.knowsSite(about(LinkDown, below(of.Root, "/links")), cause)
}

// Window returns the path of a maintenance window, or the usual folder of windows if the reader may
// not see it. root is where the owner of the alert that it covers has its tree.
func (s Sight) Window(root, window model.Path) model.Path {
	isSwitch := window.Base() == "checks" || window.Base() == "device-checks" // of checks that notify nobody
	if isSwitch || s.seesAllAlerts(root) || s.seesWindow(window) {
		return window
	}
	return below(root, "/maintenance")
}

// seesWindow is false for a window that was removed, which may have been about anything.
func (s Sight) seesWindow(window model.Path) (sees bool) {
	s.Tree.Walk(window, nil, func(c *tree.Context) bool {
		sees = c.Path == window && s.Sees(access.Entity{Path: window, Kind: c.Schema.Kind})
		return false
	})
	return sees
}

// Transition returns the text of a transition of an alert, without the name of a hidden window or of the
// hidden target of a corrective action.
func (s Sight) Transition(alert access.Entity, kind, text string) string {
	root := alert.Subject.Root
	if window, names := windowIn(root, kind, text); names && s.Window(root, window) != window {
		return "began"
	}
	if target, names := targetIn(root, kind, text); names {
		subject := *alert.Subject
		subject.Named, subject.Divisible = append(slices.Clip(subject.Named), target), false
		alert.Subject = &subject
		if !s.Sees(alert) {
			return "its target is hidden"
		}
	}
	return text
}

// Affected returns how many of the devices behind a root cause the reader may see. all is the owner's
// count. Only the owner knows which devices are behind another, so the answer is 0 if any may be hidden.
func (s Sight) Affected(definition model.Path, subject *access.Subject, all int) (visible int) {
	if all == 0 || s.Sees(access.EveryAlert(definition, subject.Root)) {
		return all
	}
	hidesAny := func(path model.Path) bool { return !s.Sees(access.EverythingBelow(path)) }
	if len(subject.Sites) == 0 {
		if hidesAny(below(subject.Root, "/devices")) {
			return 0
		}
		return all
	}

	if !slices.ContainsFunc(subject.Sites, hidesAny) {
		return all
	}
	for _, site := range subject.Sites {
		s.Tree.Walk(site, nil, func(c *tree.Context) bool {
			if IsDevice(c.Schema) && s.Sees(access.Entity{Path: c.Path, Kind: c.Schema.Kind}) {
				visible++
			}
			return true
		})
	}
	return visible
}

// IsDevice reports whether a schema is that of a device, own or mounted. It does not use the kind,
// because a mounted context may come from a driver that this node lacks.
func IsDevice(s *model.Schema) bool {
	return s.VariableIndex(devices.VariableLastPollDuration) >= 0 && s.VariableIndex(devices.VariableStateSince) >= 0
}
