package pagerduty

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/index"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
)

const (
	requestTimeout = 10 * time.Second
	retryFor       = 24 * time.Hour // while the alert's node is unreachable
)

// alertID strips the severity from the key of an alert that got worse.
func (ack acknowledgement) alertID() string { return strings.TrimSuffix(ack.key, "-"+ack.severity) }

// withListed adds a copy of each acknowledgement for every further alert that its shared incident
// lists.
func withListed(found []acknowledgement, shared map[string][]string) []acknowledgement {
	all := slices.Clone(found)
	for _, ack := range found {
		for _, ack.key = range shared[ack.alertID()] {
			all = append(all, ack)
		}
	}
	return all
}

// applies reports whether the user has acknowledged the alert as it is now.
func (ack acknowledgement) applies(a *alerts.Alert) bool {
	pending := slices.ContainsFunc(a.Pending, func(p index.Pending) bool { return p.Action == lifecycle.Acknowledge })
	return a.AcknowledgedBy == "" && !pending && ack.isCurrent(a)
}

// isCurrent reports whether the acknowledgement is for the alert's current state: the alert has not
// got worse or been unacknowledged since.
func (ack acknowledgement) isCurrent(a *alerts.Alert) bool {
	severity, _ := model.ParseSeverity(ack.severity) // an unknown one is the lowest
	if lesserPage := a.Worsened > 0 && severity < a.Severity; lesserPage {
		return false
	}

	for i, e := range a.Timeline {
		truncated := i == 0 && e.Kind != lifecycle.Raised // anything may have happened before
		handedBack := e.Kind == lifecycle.Unacknowledged && e.Text != commentLapsed
		takesBack := truncated || e.Kind == lifecycle.Worsened || handedBack
		if takesBack && !ack.time.After(e.Time.Std()) {
			return false
		}
	}
	return true
}

// acknowledge sends the action that a user would. The owner refuses it if the alert has changed since.
func (m *module) acknowledge(ctx context.Context, who access.Principal, ack acknowledgement) error {
	a, open := m.Alerts.Lookup(ack.alertID())
	if !open {
		a, open = m.Alerts.Drill(ack.alertID())
	}
	if !open || !ack.applies(a) || !alerts.Visible(m.Router.Decider(), who, a) {
		return nil
	}

	comment := "by " + controller.Clip(ack.user, lifecycle.MaxNameBytes) + commentEnd
	return m.act(ctx, who, a, &lifecycle.Action{Name: lifecycle.Acknowledge, Token: ack.token(), Comment: comment})
}

func (ack acknowledgement) token() string {
	sum := sha256.Sum256(fmt.Append(nil, ack.key, ack.time.Unix()))
	return fmt.Sprintf("%x", sum[:12])
}

// act sends an action to the alert's owner, unless its record shows it already.
func (m *module) act(ctx context.Context, who access.Principal, a *alerts.Alert, action *lifecycle.Action) error {
	action.Alert = a.IDAtOwner()
	if a.Shows(action) {
		return nil
	}

	request := m.Alerts.RequestOf(a, action)
	if a.Unreachable { // as a pending action, it stops this node's escalation
		request.Until = model.TimeOf(m.Now().Add(retryFor))
		request.Async = true
	}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	_, err := m.Router.Execute(ctx, who, request)
	if kind := model.KindOf(err); err != nil && kind != model.KindNotFound && kind != model.KindConflict {
		return fmt.Errorf("%s could not %s the alert %s: %s", who.Chain, action.Name, a.ID, kind) // the full text has its path
	}
	return nil
}
