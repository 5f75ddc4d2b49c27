package broker

import (
	"context"
	"errors"
	"time"

	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/senders"
	"banyan/server/internal/serving/broker/engine"
)

// noteInterval limits how often a client's accepted messages are noted, which takes a node-wide lock.
const noteInterval = time.Second

// note records the outcome of a client's message for sender tracking. Anonymous clients are not
// tracked.
func (c *client) note(err error) {
	if c.owner == ownerAnonymous || err == nil && time.Since(c.lastNoted) < noteInterval {
		return
	}
	if errors.Is(err, errCommand) { // checkCommand has noted it
		return
	}
	if err == nil {
		c.lastNoted = time.Now()
	}

	if sender, known := c.senderID(); known {
		c.broker.Auth.Senders.NoteResult(sender, senders.Outcome{To: c.broker.path, Client: c.id}, err)
	}
}

// senderID returns the client's token, or else its user.
func (c *client) senderID() (_ model.ContextID, known bool) {
	if c.caller.Token != nil {
		return c.caller.Token.ID, true
	}
	user, enabled := auth.EnabledUser(c.broker.Tree, c.caller.Principal.Chain.Person.Name)
	return user.ID, enabled && c.owner != ownerAnonymous
}

// trackedRequest carries out a message below banyan/, and records the outcome of its events.
func (c *client) trackedRequest(ctx context.Context, m engine.Message) engine.Result {
	var request senders.Request
	result := c.request(senders.WithRequest(ctx, &request), m)

	switch {
	case result.Reply != nil: // a command
	case request.Dropped == "":
		c.note(result.Err)
	default:
		if sender, known := c.senderID(); known {
			c.broker.Auth.Senders.Note(sender, senders.Outcome{To: c.broker.path, Cause: request.Dropped, Hint: senders.HintFor(model.KindInvalid), Partial: true})
		}
	}
	return result
}

// noteLockedOut records a failed sign-in, if the client had the secret of a token or a login.
func (b *broker) noteLockedOut(ctx context.Context, hash auth.TokenHash, address string, err error) {
	if ended := new(auth.EndedLogin); errors.As(err, &ended) {
		hash = ended.Hash
	}
	if holder, _ := b.Auth.Tokens.HolderOf(ctx, hash, address); holder.Cause != "" {
		b.Auth.Senders.Note(holder.Token, senders.Outcome{To: b.path, Cause: holder.Cause, Hint: holder.Hint})
	}
}
