package failover

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/pki"
)

// TokenPrefix begins the token with which a member joins.
const TokenPrefix = "bcl_"

// Limits of invitations.
const (
	InvitationLifetime = time.Hour
	maxInvitations     = 16
	maxMemberNumber    = 1<<16 - 1
)

// invitation lets one member join.
type invitation struct {
	Hash    []byte    `json:"hash"` // SHA-256 of the secret
	Expires time.Time `json:"expires"`
	Standby bool      `json:"standby,omitempty"`
}

// token holds the members' addresses and keys, so that the joining member trusts only them.
type token struct {
	Secret  []byte      `json:"s"`
	Members [][2]string `json:"m"` // address and key
}

func parseToken(text string) (*token, error) {
	t := &token{}
	body, ours := strings.CutPrefix(strings.TrimSpace(text), TokenPrefix)
	raw, err := base64.RawURLEncoding.DecodeString(body)
	decoded := ours && err == nil && json.Unmarshal(raw, t) == nil
	complete := len(t.Secret) > 0 && len(t.Members) > 0 && len(t.Members) <= MaxMembers
	if !decoded || !complete {
		return nil, &model.Error{Kind: model.KindInvalid, Detail: "this is not a complete cluster token", Remedy: "copy the whole output of `banyan cluster invite`"}
	}
	return t, nil
}

func (t *Term) now() time.Time { return t.group.cfg.Store.Now().Std() }

// expiryClock returns the time by which invitations expire. It does not go back with the clock.
func (t *Term) expiryClock() time.Time { return t.Store.Reached(t.now()) }

// Invite returns a token with which one member can join until it expires.
func (t *Term) Invite(standby bool) (text string, expires time.Time, err error) {
	issued := token{Secret: make([]byte, pki.SecretBytes)}
	_, _ = rand.Read(issued.Secret) // it never fails
	hash := sha256.Sum256(issued.Secret)
	now := t.expiryClock()
	expires = now.Add(InvitationLifetime)
	err = t.changeRoster(func(r *Roster) error {
		r.Invitations = slices.DeleteFunc(r.Invitations, func(i invitation) bool { return now.After(i.Expires) })
		if len(r.Invitations) >= maxInvitations {
			return model.Errorf(model.KindExhausted, "%d invitations are open; use one, or wait an hour for them to expire", maxInvitations)
		}
		r.Invitations = append(r.Invitations, invitation{Hash: hash[:], Expires: expires, Standby: standby})
		for _, m := range r.Members {
			issued.Members = append(issued.Members, [2]string{m.Address, m.Key})
		}
		return nil
	})
	if err != nil {
		return "", expires, err
	}
	raw, err := json.Marshal(issued)
	return TokenPrefix + base64.RawURLEncoding.EncodeToString(raw), expires, err
}

// serveJoin adds a member to the roster and hands it the node's keys.
func (g *Group) serveJoin(ctx context.Context, conn *memberConn, q *request) error {
	t := g.term.Load()
	if t == nil {
		return refuse(conn, errNoLeader)
	}
	if q.Member == nil || conn.key == "" {
		return refuse(conn, errBadMessage)
	}
	// A joiner who did not get the reply asks again with the same key.
	if g.Roster().byKey(conn.key) == nil {
		if err := t.changeRoster(func(r *Roster) error { return r.admit(q, conn.key, t.expiryClock()) }); err != nil {
			return refuse(conn, err)
		}
		g.log.Info("member joined", "member", q.Member.Name, "from", conn.RemoteAddr())
		g.testHook("member joined")
	}
	secrets, err := os.ReadFile(filepath.Join(g.dir, pki.SecretFile))
	if err = errors.Join(err, ctx.Err()); err != nil {
		return err
	}
	return send(conn, &reply{Roster: g.Roster(), Node: g.cfg.Store.Name, Secrets: secrets})
}

// admit adds a member to the roster, and consumes its invitation.
func (r *Roster) admit(q *request, key string, now time.Time) error {
	hash := sha256.Sum256(q.Secret)
	at := slices.IndexFunc(r.Invitations, func(i invitation) bool {
		return subtle.ConstantTimeCompare(i.Hash, hash[:]) == 1 && !now.After(i.Expires)
	})
	if at < 0 {
		return &model.Error{Kind: model.KindUnauthenticated, Detail: "the token was already used or has expired", Remedy: "create another with `banyan cluster invite`"}
	}
	m := *q.Member
	if err := m.Validate(); err != nil {
		return err
	}

	switch other := r.find(func(o *Member) bool { return o.Name == m.Name || o.Address == m.Address }); {
	case q.Format < r.Format:
		return errTooOld
	case other != nil:
		return &model.Error{
			Kind: model.KindExists, Detail: "member " + other.Name + " at " + other.Address + " already has that name or address",
			Remedy: "choose another, or first run `banyan cluster remove " + other.Name + "`",
		}
	case len(r.Members) >= MaxMembers || r.Numbered >= maxMemberNumber:
		return model.Errorf(model.KindExhausted, "a cluster has at most %d members at a time, and %d in all", MaxMembers, maxMemberNumber)
	}

	r.Numbered++
	m.Number = r.Numbered
	m.Key = key
	m.Standby = r.Invitations[at].Standby
	m.Joining = true
	m.Leaving = false
	r.Members = append(r.Members, m)
	r.Invitations = slices.Delete(r.Invitations, at, at+1)
	return nil
}

// Join adds a member to the cluster that made the token, and writes its keys into dir, which must
// exist. It returns the node's name. The member fetches the node's data when it first runs.
func Join(ctx context.Context, dir, text string, m Member, listen string) (node string, err error) {
	t, err := parseToken(text)
	if err != nil {
		return "", err
	}
	if err := m.Validate(); err != nil {
		return "", err
	}
	self := newIdentity(listen)
	n, err := newNetwork(&self, 0, nil)
	if err != nil {
		return "", err
	}
	defer n.close()
	welcome, err := askToJoin(ctx, n, t, &m)
	if err != nil {
		return "", err
	}
	return welcome.Node, createFolder(dir, self, welcome.Roster, func(string) error {
		if err := atomicfile.Replace(filepath.Join(dir, pki.SecretFile), welcome.Secrets, 0o600); err != nil {
			return err
		}
		return welcome.Roster.writeFiles(dir)
	})
}

// askToJoin tries the members in turn until the leader answers or ctx ends.
func askToJoin(ctx context.Context, n *network, t *token, m *Member) (*reply, error) {
	problems := make([]string, len(t.Members))
	for more := true; more; more = backoff.Sleep(ctx, reconcileEvery) {
		for i, to := range t.Members {
			_, welcome, err := n.call(ctx, &Member{Address: to[0], Key: to[1]}, &request{Kind: kindJoin, Secret: t.Secret, Member: m, Format: format})
			switch kind := model.KindOf(err); {
			case err == nil && welcome.Roster == nil:
				return nil, errBadMessage
			case kind != model.KindUnavailable && kind != model.KindUnknownFate:
				return welcome, err
			case ctx.Err() == nil || problems[i] == "":
				problems[i] = err.Error()
			}
		}
	}
	return nil, &model.Error{
		Kind: model.KindUnavailable, Detail: "no leader answered: " + strings.Join(problems, "; "),
		Remedy: "check that this machine can reach the members' cluster addresses",
	}
}
