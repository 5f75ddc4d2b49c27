// Package senders records whether the data of known senders was stored, and decides when one keeps
// losing data. It raises no alert: package senderalerts does.
package senders

import (
	"maps"
	"sync"
	"time"

	"banyan/internal/text/clip"
	"banyan/model"
	"banyan/tree"
)

// maxCauseBytes leaves room for the sender's name in an alert's message.
const maxCauseBytes = 400

// Outcome is the result of one request or message. It has no Cause if all of it was stored.
type Outcome struct {
	To      model.Path // the root if the sender may not operate the destination
	Cause   string
	Hint    string
	Partial bool         // some of the data was stored
	Command bool         // a command was refused, which is a problem at once
	Client  string       // the ID of an MQTT client
	Named   []model.Path // further contexts that Cause is about

	// Encoding is set if the data was stored, but its text could not be decoded. It is the result of
	// EncodingOf at that time.
	Encoding string
}

// CauseUndecodable is part of the Cause of each outcome that has an Encoding.
const CauseUndecodable = " cannot be decoded; check the setting "

// EncodingOf returns a text that changes with the settings by which a device decodes text.
func EncodingOf(device *tree.Context) string {
	return device.SettingNamed("encoding").Text() + "," + device.SettingNamed("sender_encodings").Text()
}

// Tracker has the history of each sender, by the context that identifies it: a token, a user or a
// device. Only authenticated senders may be noted, so the tree bounds its size.
type Tracker struct {
	now func() time.Time

	mu  sync.Mutex // guards all
	all map[model.ContextID]History
}

// New returns an empty Tracker.
func New(now func() time.Time) *Tracker {
	return &Tracker{now: now, all: map[model.ContextID]History{}}
}

// Note records an outcome.
func (t *Tracker) Note(sender model.ContextID, o Outcome) {
	if len(o.Cause) > maxCauseBytes {
		o.Cause = clip.Prefix(o.Cause, maxCauseBytes) + "…"
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	h := t.all[sender]
	h.note(t.now(), o)
	t.all[sender] = h
}

// All returns a copy of the histories.
func (t *Tracker) All() map[model.ContextID]History {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.all)
}

// Forget drops the history of a sender.
func (t *Tracker) Forget(sender model.ContextID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.all, sender)
}
