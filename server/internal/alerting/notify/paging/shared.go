package paging

import (
	"slices"

	"banyan/server/internal/alerting/notify/message"
)

// A shared incident has the key of its first alert, and stays open while any alert that it lists is active.

func (e *Entry) isListedAt(channel string) bool {
	at := e.Sent.deferralAt(channel)
	return at >= 0 && e.Sent.Deferred[at].Listed
}

// listedBy returns the active alerts that an incident lists.
func (t *Tracker) listedBy(lead, channel string) (found []*Entry) {
	for _, e := range t.deferred {
		if e.live() && e.isListedAt(channel) && e.Sent.Deferred[e.Sent.deferralAt(channel)].Lead == lead {
			found = append(found, e)
		}
	}
	return found
}

// keepShared returns the channels to send a recovery to: those at which no other alert still needs
// its incident.
func (t *Tracker) keepShared(recovered message.Alert, to []string) []string {
	return slices.DeleteFunc(slices.Clone(to), func(channel string) bool {
		others := t.listedBy(recovered.ID, channel)
		for _, e := range others {
			e.Sent.Deferred[e.Sent.deferralAt(channel)].Ended = &recovered
			t.markDirty(e)
		}
		return len(others) > 0
	})
}

// reportShared sends the reminders and the end of the incidents that an alert keeps open.
func (t *Tracker) reportShared(r *round, e *Entry, d Decision) {
	for _, shared := range e.Sent.Deferred {
		if shared.Ended == nil || r.has(shared.Channel, d.Event, shared.Lead) {
			continue
		}

		shown := *shared.Ended
		switch {
		case d.Reason == ReasonRepeat:
			shown = e.Alert
			shown.ID, shown.Announced = shared.Lead, shared.Ended.Announced
		case d.Event != message.EventResolved, len(t.listedBy(shared.Lead, shared.Channel)) > 0:
			continue
		}
		r.add(Message{Channel: shared.Channel, Event: d.Event}, shown, e.Sent.Chain)
	}
}

func (r round) has(channel, event, alert string) bool {
	return slices.ContainsFunc(r, func(m Message) bool {
		return m.Channel == channel && m.Event == event && slices.ContainsFunc(m.Alerts, func(a message.Alert) bool { return a.ID == alert })
	})
}

// AddListed adds the active alerts that the shared incidents at a channel list, by the ID of each
// one's first alert.
func (t *Tracker) AddListed(to map[string][]string, channel string) {
	for id, e := range t.deferred {
		if e.live() && e.isListedAt(channel) {
			lead := e.Sent.Deferred[e.Sent.deferralAt(channel)].Lead
			to[lead] = append(to[lead], id)
		}
	}
}
