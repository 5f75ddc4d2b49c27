package enrolment

import (
	"context"
	"io"
	"sync"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/store/backup"
	"banyan/tree"
)

const (
	FunctionRecover = "recover"
	// MostRecoverTries limits how often a token may be presented. Each time, its holder may try one
	// answer or restart the download.
	MostRecoverTries = 5
)

var RecoverFunction = model.Function{
	Name: FunctionRecover, Right: model.RightAdminister, Local: true,
	Description: "On a consumer, creates a single-use token for downloading the other node's stored backup. Its holder also needs the recovery key.",
	Parameters: []model.Field{
		{Name: "addresses", Type: model.TypeString, Optional: true, Description: "Addresses at which the other node can reach this one, as host:port or https://host, separated by commas. The default is the listen address or, if that is a wildcard, the machine's names and addresses."},
	},
	Results: []model.Field{
		{Name: "token", Type: model.TypeString, Secret: true, Description: "The token to pass to `banyan restore` on the new machine. It is shown only once."},
		{Name: "expires", Type: model.TypeTime, Description: "When the token expires."},
		{Name: "made", Type: model.TypeTime, Description: "When the backup was made."},
		{Name: "revision", Type: model.TypeString, Description: "The newest revision in the backup."},
		{Name: "recipient", Type: model.TypeString, Description: "The public key that the backup is encrypted to."},
	},
}

// recoveries holds the open recovery tokens, one per link. They exist only in memory, for at most
// 15 minutes.
type recoveries struct {
	mu   sync.Mutex // guards open
	open map[string]*openRecovery
}

type openRecovery struct {
	link    string
	hash    pki.SecretHash
	expires time.Time
	tries   int
}

// RecoverToken implements a link's recover function.
func (l *Enrolment) RecoverToken(at *tree.Context, args controller.Arguments) ([]model.Argument, error) {
	_, peer, ok := l.Provider(at.Path.Base())
	switch {
	case !ok:
		return nil, model.Errorf(model.KindUnsupported, "this node is not the consumer on this link, so it stores no backup of the other node")
	case at.SettingNamed(links.SettingRevoked).Bool():
		return nil, model.Errorf(model.KindUnsupported, "the link was revoked")
	}
	stored, exists := l.shelf.Of(peer)
	if !exists {
		return nil, &model.Error{
			Kind: model.KindNotFound, Detail: "no backup of the other node is stored here",
			Remedy: "restore it from a file that `banyan backup` made, or set it up again and invite it",
		}
	}
	addresses, err := l.ownAddresses(args)
	if err != nil {
		return nil, err
	}
	now := l.Config.Reached()
	token, err := pki.NewToken(pki.Token{
		Addresses: addresses, Node: l.Self.Node, Inviter: pki.RoleConsumer, JoinDials: true, Recovery: true, Expires: now.Add(pki.TokenLifetime),
	}, now)
	if err != nil {
		return nil, err
	}
	l.recoveries.mu.Lock()
	l.recoveries.open[at.Path.Base()] = &openRecovery{link: at.Path.Base(), hash: token.Secret.Hash(), expires: token.Expires}
	l.recoveries.mu.Unlock()
	return []model.Argument{
		{Name: "token", Value: model.String(token.Reveal())}, {Name: "expires", Value: model.Instant(model.TimeOf(token.Expires))},
		{Name: "made", Value: model.Instant(stored.Made)}, {Name: "revision", Value: model.String(stored.Revision.String())},
		{Name: "recipient", Value: model.String(stored.Recipient)},
	}, nil
}

// anyOpen reports whether any token is open.
func (r *recoveries) anyOpen(now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, o := range r.open {
		if now.Before(o.expires) {
			return true
		}
	}
	return false
}

// present finds the token for a secret and counts the attempt. It compares all tokens, even after a
// match.
func (r *recoveries) present(secret []byte, now time.Time) (*openRecovery, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var found *openRecovery
	for _, o := range r.open {
		if o.hash.Matches(secret) {
			found = o
		}
	}
	switch {
	case found == nil:
		return nil, pki.Refuse(pki.InvitationForeign, "the token was not made here, was used, or another one was made since")
	case !now.Before(found.expires):
		delete(r.open, found.link)
		return nil, pki.Refuse(pki.InvitationExpired, "the token expired at "+model.TimeOf(found.expires).String())
	}
	found.tries++
	if found.tries > MostRecoverTries {
		delete(r.open, found.link)
		return nil, pki.Refuse(pki.InvitationUsed, "the token was tried too often")
	}
	return found, nil
}

// use consumes a token.
func (r *recoveries) use(o *openRecovery) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open[o.link] != o {
		return pki.Refuse(pki.InvitationUsed, "the token was used already")
	}
	delete(r.open, o.link)
	return nil
}

// HandOut starts a recovery for the holder of a token, and audits refusals.
func (l *Enrolment) HandOut(ctx context.Context, candidate pki.Peer, secret []byte) (peering.Recovery, error) {
	try, err := l.beginRecovery(ctx, candidate, secret)
	if err != nil {
		l.Config.Audit.Refused(ctx, recoverRow("", candidate, audit.FailedText(err)))
		return nil, err
	}
	return try, nil
}

func (l *Enrolment) beginRecovery(ctx context.Context, candidate pki.Peer, secret []byte) (*recoveryAttempt, error) {
	o, err := l.recoveries.present(secret, l.Config.Reached())
	if err != nil {
		return nil, err
	}
	_, peer, ok := l.Provider(o.link)
	if !ok {
		return nil, pki.Refuse(pki.InvitationForeign, "the link that the token was made for is gone")
	}
	stored, exists := l.shelf.Of(peer)
	if !exists {
		return nil, model.Errorf(model.KindNotFound, "no backup of that node is stored here")
	}
	challenge, err := backup.NewChallenge(stored.Recipient, l.Self.Node, candidate.Node)
	if err != nil {
		return nil, err
	}
	return &recoveryAttempt{links: l, ctx: ctx, token: o, candidate: candidate, stored: stored, challenge: challenge}, nil
}

func recoverRow(link string, candidate pki.Peer, outcome string) store.Audit {
	row := store.Audit{
		Who: audit.Text("a new node with the certificate " + candidate.Node.Short()), From: audit.Text(candidate.Address), Operation: "recover", Outcome: audit.Text(outcome),
	}
	if path, err := controller.LinksPath.Child(link); err == nil {
		row.Path = path.String()
	}
	return row
}

// recoveryAttempt is one attempt to fetch a stored backup.
type recoveryAttempt struct {
	links     *Enrolment
	ctx       context.Context //nolint:containedctx // the attempt lives only as long as its request
	token     *openRecovery
	candidate pki.Peer
	stored    backup.Kept
	challenge backup.Challenge
}

// Challenge returns the encrypted challenge.
func (t *recoveryAttempt) Challenge() []byte { return t.challenge.Sealed }

// Answered opens the backup if the answer proves possession of the recovery key.
func (t *recoveryAttempt) Answered(answer []byte) (io.ReadCloser, int64, []byte, error) {
	if !t.challenge.Matches(answer) {
		err := &model.Error{Kind: model.KindDenied, Detail: "the recovery key is not the one that opens this backup", Remedy: "give the key of " + t.stored.Recipient}
		t.links.Config.Audit.Refused(t.ctx, recoverRow(t.token.link, t.candidate, audit.FailedText(err)))
		return nil, 0, nil, err
	}
	if err := t.links.Config.Audit.Write(t.ctx, recoverRow(t.token.link, t.candidate, "handed out: the backup of "+t.stored.Made.String())); err != nil {
		return nil, 0, nil, err
	}
	file, err := t.links.shelf.Shelf.Open(t.stored)
	return file, t.stored.Size, t.stored.Sum[:], err
}

// Kept consumes the token, once the client has stored the backup.
func (t *recoveryAttempt) Kept() error {
	if err := t.links.recoveries.use(t.token); err != nil {
		return err
	}
	t.links.Log.Warn("a stored backup was handed to the holder of its recovery key", "link", t.token.link, "address", t.candidate.Address, "made", t.stored.Made)
	return nil
}
