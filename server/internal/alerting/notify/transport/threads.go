package transport

import (
	"slices"
	"sync"

	"banyan/server/internal/alerting/notify/message"
)

const (
	messageIDSuffix = "@banyan.invalid"
	maxReferences   = 10     // alerts that the header References names
	maxThreads      = 10_000 // alerts whose first mail is remembered
)

// threads groups the mails about an alert (RFC 5322, section 3.6.4). Each refers to a message ID
// derived from the alert's ID, which needs no storage and is enough for most mail programs. Later
// mails also reply to the first one, for programs that need a parent that they have seen.
type threads struct {
	mu    sync.Mutex        // guards first
	first map[string]string // the ID of the first notification, by alert
}

// references returns the message IDs that a mail refers to; the last is its parent.
func (t *threads) references(n *message.Notification) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var all []string
	for _, a := range slices.Backward(n.Alerts[:min(len(n.Alerts), maxReferences)]) {
		all = append(all, "<alert."+a.ID+messageIDSuffix+">")
	}
	if first := t.first[n.Alerts[0].ID]; first != "" && first != n.ID {
		all = append(all, "<"+first+messageIDSuffix+">")
	}
	return all
}

// sent remembers n as the first mail about each of its alerts that has none yet.
func (t *threads) sent(n *message.Notification) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.first == nil || len(t.first) >= maxThreads {
		t.first = map[string]string{}
	}
	for i := range n.Alerts {
		if id := n.Alerts[i].ID; t.first[id] == "" {
			t.first[id] = n.ID
		}
	}
}
