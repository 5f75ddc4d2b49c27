package broker

import (
	"context"
	"errors"
	"time"

	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/senders"
)

// noteEvery is how often a client's accepted messages are noted, which takes a lock of the whole node.
const noteEvery = time.Second

// note records what became of a client's data. Anonymous clients are not known senders.
func (c *client) note(err error) {
	if c.owner == ownerAnonymous || err == nil && time.Since(c.noted) < noteEvery {
		return
	}
	if err == nil {
		c.noted = time.Now()
	}

	b := c.broker
	if c.caller.Token != nil {
		b.Auth.Senders.NoteResult(c.caller.Token.ID, b.path, err)
	} else if user, enabled := auth.EnabledUser(b.Tree, c.caller.Principal.Chain.Person.Name); enabled {
		b.Auth.Senders.NoteResult(user.ID, b.path, err)
	}
}

// noteLockedOut records a failed sign-in, if the client had the secret of a token or a login.
func (b *broker) noteLockedOut(ctx context.Context, hash auth.TokenHash, address string, err error) {
	if ended := new(auth.EndedLogin); errors.As(err, &ended) {
		hash = ended.Hash
	}
	if holder, _ := b.Auth.Tokens.HolderOf(ctx, hash, address); holder.Cause != "" {
		b.Auth.Senders.Note(holder.Token, senders.Outcome{To: b.path, Cause: holder.Cause, Hint: holder.Hint, LockedOut: true})
	}
}
