package notify

import (
	"bytes"
	"slices"
	"sync"

	"banyan/access"
	"banyan/internal/fault"
	"banyan/model"
	"banyan/server/internal/core/runas"
)

// authorPrefix + the author's key is the record of the last rights of a route's author.
const authorPrefix = "a/"

// lastRights holds the rights that the authors of routes had while their accounts existed. They apply
// only to an author without kept rights, whose node ran an older release when they left, and so has
// asked nobody to review the channels. An author who was removed before these were recorded has none,
// so a route that has stopped does not start again by itself.
type lastRights struct {
	mu        sync.Mutex // guards the rest
	stored    map[string][]byte
	cachedFor *access.Decider            // the authorizer from which deciders were derived
	deciders  map[string]*access.Decider // nil for an author without last rights
}

// put replaces an author's rights, or with nil forgets them. It reports whether they have changed.
func (l *lastRights) put(key string, rights []byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if bytes.Equal(l.stored[key], rights) {
		return false
	}

	l.stored[key], l.cachedFor = bytes.Clone(rights), nil
	if rights == nil {
		delete(l.stored, key)
	}
	return true
}

// lastRightsOf returns the authorizer for an author who is gone, or nil.
func (s *Service) lastRightsOf(a *runas.Author, current *access.Decider) *access.Decider {
	l := &s.lastRights
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cachedFor != current {
		l.cachedFor, l.deciders = current, map[string]*access.Decider{}
	}

	decider, known := l.deciders[a.Key()]
	if rights := l.stored[a.Key()]; !known && rights != nil && a.Rights(s.cfg.Tree, current) == nil {
		decider, _ = current.WithRights(a.Principal, rights) // a damaged record gives no rights
	}
	l.deciders[a.Key()] = decider
	return decider
}

// authorship says how much of a route works, depending on the state of its author's account.
type authorship uint8

const (
	authorPresent  authorship = iota
	authorOutlived            // only its rotas and users are notified, within the author's last rights
	authorLost                // it has stopped
)

// authorshipOf returns a route's authorship, and the authorizer that decides what its author sees.
func (s *Service) authorshipOf(r *route) (authorship, *access.Decider) {
	current := s.cfg.Router.Decider()
	if r.author == nil {
		return authorPresent, current
	}
	if fault.Planted(fault.RouteStopsWithAuthor) && !s.mayCommand(r) {
		return authorLost, current
	}
	path := model.MustPath(r.path)
	if r.author.Present(s.cfg.Tree, current, path, KindRoute) {
		return authorPresent, current
	}

	last := s.lastRightsOf(r.author, current)
	namesPeople := slices.ContainsFunc(r.targetRefs(), func(u targetRef) bool { return s.cfg.OnCall.StandsForUser(u.channel) })
	outlives := last != nil && namesPeople && r.author.Sees(last, path, KindRoute)
	if outlives {
		return authorOutlived, last
	}
	return authorLost, current
}

// rememberRights records the rights of the existing authors, and forgets those of users who no
// longer author a route.
func (d *dispatcher) rememberRights() {
	decider := d.cfg.Router.Decider()
	if decider == d.rightsRecordedFrom {
		return
	}
	d.rightsRecordedFrom = decider

	needed := map[string]bool{}
	for _, r := range d.routes {
		if r.route == nil || r.route.author == nil {
			continue
		}
		a := r.route.author
		needed[a.Key()] = true
		if rights := a.Rights(d.cfg.Tree, decider); rights != nil && d.lastRights.put(a.Key(), rights) {
			d.queue.journal[authorPrefix+a.Key()] = rights
		}
	}
	for key := range d.lastRights.stored { // only this goroutine changes the map
		if !needed[key] && d.lastRights.put(key, nil) {
			d.queue.journal[authorPrefix+key] = nil
		}
	}
}

// isOwnFailure reports whether an alert is about a route or one of its rotas. Even a stopped
// channel gets such an alert, since there may be no other way to report that the route reaches
// nobody.
func (s *Service) isOwnFailure(r *route, a *Alert) bool {
	isNamed := slices.ContainsFunc(r.targetRefs(), func(u targetRef) bool { return u.channel == a.Path })
	return a.Path == r.path || isNamed && s.cfg.OnCall.StandsForUser(a.Path)
}
