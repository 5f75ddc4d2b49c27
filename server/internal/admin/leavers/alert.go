package leavers

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
)

// A scan walks the whole tree. It follows a change of the accounts within checkEvery. Other changes
// of the tree, such as a site that reconnects, wait longer.
const (
	checkEvery      = 2 * time.Second
	rescanWhileOpen = 30 * time.Second
	rescanOtherwise = 10 * time.Minute

	labelUser = "user"
	// maxListBytes leaves space for the instructions in an alert's description.
	maxListBytes = lifecycle.MaxMessageBytes - 400
)

func (s *Service) run(ctx context.Context) error {
	if s.Tree.AwaitLoaded(ctx) != nil {
		return nil //nolint:nilerr // the node stops
	}

	var version, head uint64 // of the accounts and of the tree, at the last scan
	var rescan time.Time
	for ticks, asked := time.Tick(checkEvery), true; ; {
		nowVersion, nowHead := s.Accounts.Version(), s.Tree.ChangeHead()
		isRescanDue := nowHead != head && time.Now().After(rescan)
		if asked || nowVersion != version || isRescanDue {
			version, head = nowVersion, nowHead
			wait := rescanOtherwise
			if open, err := s.updateAlerts(ctx); err != nil { // the definition is disabled, or the disk is full
				wait, head = rescanWhileOpen, 0
			} else if open { // a site can reconnect, or a display get a new link, without a change of the tree
				wait, head = rescanWhileOpen, 0
			}
			rescan = time.Now().Add(wait)
		}

		select {
		case <-s.wake:
			asked = true
		case <-ticks:
			asked = false
		case <-ctx.Done():
			return nil
		}
	}
}

// updateAlerts gives each user one alert while some of their definitions await a review, and reports
// whether there is any.
func (s *Service) updateAlerts(ctx context.Context) (open bool, err error) {
	decider := s.Router.Decider()
	waiting := map[string]*report{}
	obsolete := s.reviewsOfRemoved()
	for _, d := range s.definitions(decider, func(*definition) bool { return true }) {
		switch effect := d.effect(decider); {
		case effect == unaffected:
			obsolete[d.ID] = ""
		case !s.isReviewed(d):
			waiting[d.user] = cmp.Or(waiting[d.user], &report{user: d.user})
			waiting[d.user].entries = append(waiting[d.user].entries, entry{d, effect})
		}
	}

	var updates []alerts.External
	for _, r := range waiting {
		updates = append(updates, r.alert())
	}
	for _, a := range s.Alerts.Open() {
		isOurs := len(a.Via) == 0 && a.Definition.Base() == builtin.AuthorLeft
		if user := a.Labels[labelUser]; isOurs && a.Active && waiting[user] == nil {
			updates = append(updates, alerts.External{Key: user})
		}
	}
	if len(updates) > 0 {
		err = s.Alerts.ReceiveAs(ctx, builtin.AuthorLeft, controller.SystemPath, updates)
	}
	return len(waiting) > 0, cmp.Or(err, s.storeReviews(ctx, obsolete))
}

// reviewsOfRemoved returns empty marks for the reviewed definitions that no longer exist. After a start, it
// gives the sites time to send theirs.
func (s *Service) reviewsOfRemoved() map[model.ContextID]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	marks := map[model.ContextID]string{}
	for id := range s.reviewed {
		if s.Now().Sub(s.Started) > time.Hour && len(s.Tree.ByID(id)) == 0 {
			marks[id] = ""
		}
	}
	return marks
}

// report is what awaits a review after the departure of one user.
type report struct {
	user    string
	entries []entry
}

type entry struct {
	*definition
	outcome effect
}

var headlines = map[runas.Ending]string{
	runas.Left: "%s has left", runas.LostRole: "%s has lost a role", runas.TokenRevoked: "a token of %s was revoked", runas.Stopped: "what %s has saved was stopped",
}

func (r *report) alert() alerts.External {
	slices.SortStableFunc(r.entries, func(a, b entry) int { return cmp.Compare(a.outcome, b.outcome) })
	a := alerts.External{Key: r.user, Active: true, Severity: model.SeverityWarning, Labels: map[string]string{labelUser: r.user}}

	var lines []string
	size, stopped, unlisted := 0, 0, 0
	for _, e := range r.entries {
		if e.outcome != goesOn {
			a.Severity = model.SeverityError
			stopped++
		}
		line, named := e.line()
		if line == "" {
			continue
		}
		size += len(line) + 1
		if size > maxListBytes {
			unlisted++
			continue
		}
		lines, a.Named = append(lines, line), append(a.Named, named...)
	}
	if unlisted > 0 {
		lines = append(lines, fmt.Sprintf("There are %d more.", unlisted))
	}
	slices.SortFunc(a.Named, model.Path.Compare)
	a.Named = slices.Compact(a.Named)

	a.Message = fmt.Sprintf(headlines[r.entries[0].ending]+": review their definitions, of which %d stopped wholly or in part and %d went on", r.user, stopped, len(r.entries)-stopped)
	a.Description = strings.Join(append(lines,
		"Hand them to a successor or accept them, under Settings › Leavers. This command lists all: banyan users leavers "+r.user), "\n")
	return a
}

// line describes a definition that has stopped or has destinations, and returns the paths in the text.
// It has no addresses and no users, because alerts are shown on displays and at other nodes.
func (e entry) line() (text string, named []model.Path) {
	named = []model.Path{e.Path}
	var destinations []string
	for _, target := range e.targets() {
		if atOwner, _ := e.root.Below(target); !controller.UsersPath.Contains(atOwner) {
			named, destinations = append(named, target), append(destinations, target.String())
		}
	}
	if e.sendsItself() {
		destinations = append(destinations, "an address that they chose")
	}

	text = e.Path.String() + ": " + e.describe(e.outcome)
	switch {
	case e.outcome != stops && len(destinations) > 0:
		return text + ", and sends to " + strings.Join(destinations, ", ") + ".", named
	case e.outcome != goesOn:
		return text + ".", named[:1]
	}
	return "", nil
}
