package pagerduty

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"banyan/access"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// The comments tell which actions came from PagerDuty, on every tier and after a restart.
const (
	commentEnd    = " in PagerDuty"
	commentLapsed = "the acknowledgement has lapsed" + commentEnd
)

// Lapsed reports whether an alert last lost its acknowledgement because PagerDuty pages for it again.
func Lapsed(a *alerts.Alert) bool {
	for _, e := range slices.Backward(a.Timeline) {
		if e.Kind == lifecycle.Unacknowledged {
			return e.Text == commentLapsed
		}
	}
	return false
}

// takeBackLapsed unacknowledges the alerts that were acknowledged in PagerDuty, and whose incidents are
// triggered again. Those of an unreachable node wait for a later poll, since PagerDuty pages meanwhile.
func (m *module) takeBackLapsed(ctx context.Context, who access.Principal, from *client, standing []acknowledgement, shared map[string][]string) error {
	doubtful := map[string]*alerts.Alert{}
	for _, a := range m.Alerts.Open() {
		fromThere := strings.HasPrefix(a.Comment, "by ") && strings.HasSuffix(a.Comment, commentEnd)
		if fromThere && a.Active && !a.Unreachable {
			doubtful[a.ID] = a
		}
	}
	for _, ack := range standing {
		if a := doubtful[ack.alertID()]; a != nil && ack.isCurrent(a) {
			delete(doubtful, a.ID)
		}
	}
	if len(doubtful) == 0 {
		return nil
	}

	lapses, err := from.lapses(ctx)
	for _, lapse := range withListed(lapses, shared) {
		if a := doubtful[lapse.alertID()]; a != nil && lapse.isCurrent(a) && alerts.Visible(m.Router.Decider(), who, a) {
			action := &lifecycle.Action{Name: lifecycle.Unacknowledge, Token: "lapse-" + lapse.token(), Comment: commentLapsed}
			err = cmp.Or(err, m.act(ctx, who, a, action))
			delete(doubtful, a.ID)
		}
	}
	return err
}
