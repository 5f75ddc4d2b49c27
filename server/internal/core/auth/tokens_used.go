package auth

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/store"
	"banyan/tree"
)

// tokensEvery is how often token use is published. Requests do not wait for it.
const tokensEvery = 5 * time.Second

// Variables of a token.
const (
	variableUsed     = "used"
	VariableUsedFrom = "used_from"
)

// Run publishes when and from where tokens were used, until ctx ends. A token's first use is also
// audited.
func (t *Tokens) Run(ctx context.Context) error {
	ticker := time.NewTicker(tokensEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-t.wake:
		case <-ctx.Done():
			t.Tell(context.WithoutCancel(ctx))
			return nil
		}
		t.Tell(ctx)
		t.publishPauses(ctx)
	}
}

// Tell publishes the token uses since its last call to the tree.
func (t *Tokens) Tell(ctx context.Context) {
	t.mu.Lock()
	known := make([]*apiToken, 0, len(t.known))
	for _, token := range t.known {
		known = append(known, token)
	}
	t.mu.Unlock()
	var batch tree.Batch
	var first []store.Audit
	for _, token := range known {
		used, address, fresh := token.use()
		c, there := t.tree.Lookup(token.Path)
		if !fresh || !there || c.ID != token.ID {
			continue
		}
		at := c.Schema.VariableIndex(variableUsed)
		from := c.Schema.VariableIndex(VariableUsedFrom)
		if at < 0 || from < 0 {
			continue
		}
		if last, there := t.tree.Read(model.Address{Path: c.Path, Name: variableUsed}); !there || last.Sample.Value.IsNone() {
			first = append(first, store.Audit{
				Who: token.User, From: audit.Text(address), Operation: "token", Path: token.Path.String(), What: "used for the first time", Outcome: audit.OutcomeDone,
			})
		}
		batch.Add(c.Slots.First+tree.Slot(at), model.Sample{Value: model.Instant(used), Source: used})
		batch.Add(c.Slots.First+tree.Slot(from), model.Sample{Value: model.String(address), Source: used})
	}
	if len(first) > 0 {
		wait, cancel := context.WithTimeout(ctx, audit.RecordWait)
		defer cancel()
		if err := t.audit.Write(wait, first...); err != nil {
			t.log.Warn("the first use of a token could not be recorded", "error", err)
		}
	}
	if len(batch.Slots) > 0 {
		t.tree.Publish(&batch)
	}
}

// use returns the time and address of the token's last use, and whether that is still unpublished.
// It marks the use as published.
func (a *apiToken) use() (used model.Time, address string, fresh bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	fresh = a.used != 0 && !a.published
	a.published = true
	return a.used, a.address, fresh
}

// Present returns a user's tokens that have been used, or those of all users if user is empty.
func (t *Tokens) Present(user string) []sessionInfo {
	t.mu.Lock()
	defer t.mu.Unlock()
	var found []sessionInfo
	for _, token := range t.known {
		token.mu.Lock()
		if (user == "" || token.User == user) && token.used != 0 {
			found = append(found, sessionInfo{
				ID: token.Path.Base(), User: token.User, From: token.address, Kind: "token", Used: token.used, Expires: token.Expires, Streams: token.streams.Load(),
			})
		}
		token.mu.Unlock()
	}
	sortSessionInfo(found)
	return found
}
