package runas

import (
	"bytes"
	"context"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/store"

	protobuf "google.golang.org/protobuf/proto"
)

const (
	space = "authors" // of the records, whose keys are LINK/AUTHOR

	// MaxPerLink and MaxLinkBytes limit the restrictions of one link, so that they fit in one message.
	MaxPerLink   = 4096
	MaxLinkBytes = 2 << 20
	// unusedFor is how long a restriction stays after its last definition has gone.
	unusedFor = 24 * time.Hour
)

// Config holds the dependencies of Remote.
type Config struct {
	controller.Env
	Sealer *pki.Sealer
	// Decider returns the current authorizer, and Changed marks it as outdated.
	Decider func() *access.Decider
	Changed func()
}

// Remote stores the restrictions of other nodes' users who have saved something at this node, or
// through it. They are records rather than settings, because they name what is hidden, and change
// with the user's rights rather than with the definition. DESIGN.md describes how they stay current.
type Remote struct {
	// Accounts has the last rights of this node's own users.
	Accounts *Accounts

	cfg    Config
	stored atomic.Pointer[map[access.AuthorKey]*linkv1.Restriction] // replaced, never changed

	mu   sync.Mutex // serializes commits, and guards used
	used map[access.AuthorKey]time.Time
}

// NewRemote returns an empty Remote. Load must be called before anything runs.
func NewRemote(cfg Config) *Remote {
	r := &Remote{Accounts: newAccounts(cfg), cfg: cfg, used: map[access.AuthorKey]time.Time{}}
	r.stored.Store(&map[access.AuthorKey]*linkv1.Restriction{})
	return r
}

// Module registers the health check, the removal of unused restrictions, and the storing of accounts.
func (r *Remote) Module() controller.Module {
	return controller.Module{
		Name: "authors", Checks: r.review, Observe: r.Accounts.observe,
		Tasks: []controller.Task{{Name: "authors", Run: r.run}, {Name: "accounts", Run: r.Accounts.run}},
	}
}

// Load reads the accounts and the stored restrictions. The author of a damaged one has no rights.
func (r *Remote) Load(ctx context.Context) error {
	if err := r.Accounts.load(ctx); err != nil {
		return err
	}

	all := map[access.AuthorKey]*linkv1.Restriction{}
	defer r.stored.Store(&all)

	return r.cfg.Store.Records(ctx, space, "", func(name string, value []byte) error {
		link, author, _ := strings.Cut(name, "/")
		key := access.AuthorKey{Link: link, Author: author}
		wire := &linkv1.Restriction{}
		if proto.Unmarshal(value, wire) == nil {
			all[key], r.used[key] = wire, time.Now()
		}
		return nil
	})
}

// All returns the stored restrictions. The caller must not change them.
func (r *Remote) All() map[access.AuthorKey]*linkv1.Restriction { return *r.stored.Load() }

// Of returns the restrictions that came over one link.
func (r *Remote) Of(link string) (all []*linkv1.Restriction) {
	for key, wire := range r.All() {
		if key.Link == link {
			all = append(all, wire)
		}
	}
	return all
}

// Keep stores the restriction of a caller who is about to become an author.
func (r *Remote) Keep(ctx context.Context, who access.Principal) error {
	if len(who.Received) == 0 {
		return nil
	}
	wire := &linkv1.Restriction{}
	if err := proto.Unmarshal(who.Received, wire); err != nil {
		return err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	var err error
	if before := r.All()[keyOf(who)]; before == nil || !SameRights(before, wire) || !bytes.Equal(before.GetTenure(), wire.GetTenure()) {
		err = r.put(ctx, keyOf(who), wire)
	}
	if err == nil {
		r.used[keyOf(who)] = time.Now()
	}
	return err
}

// Update replaces an author's rights, if that author is stored. If the new rights exceed the link's
// limits, the author gets none.
func (r *Remote) Update(ctx context.Context, link string, wire *linkv1.Restriction) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := access.AuthorKey{Link: link, Author: wire.GetAuthor()}
	before := r.All()[key]
	if before == nil || protobuf.Equal(before, wire) {
		return nil
	}

	if !r.fits(key, wire) {
		wire = &linkv1.Restriction{Author: key.Author, Ticket: before.GetTicket()}
	}
	err := r.put(ctx, key, wire)
	if err != nil { // a full disk must not keep old rights alive; the consumer corrects them after a restart
		r.publish(key, wire)
	}
	return err
}

// fits reports whether storing a restriction stays within MaxPerLink and MaxLinkBytes.
func (r *Remote) fits(key access.AuthorKey, wire *linkv1.Restriction) bool {
	total := protobuf.Size(wire) - protobuf.Size(r.All()[key])
	others := r.Of(key.Link)
	for _, other := range others {
		total += protobuf.Size(other)
	}
	return total <= MaxLinkBytes && (len(others) < MaxPerLink || r.All()[key] != nil)
}

func (r *Remote) put(ctx context.Context, key access.AuthorKey, wire *linkv1.Restriction) error {
	if !r.fits(key, wire) {
		return &model.Error{
			Kind: model.KindExhausted, Detail: "too many users and tokens have saved definitions over this link",
			Remedy: "save it as a user who is already an author there",
		}
	}

	value, err := protobuf.Marshal(wire)
	if err != nil {
		return err
	}
	return r.commit(ctx, key, wire, store.PutRecord{Space: space, Key: key.Link + "/" + key.Author, Value: value})
}

func (r *Remote) commit(ctx context.Context, key access.AuthorKey, wire *linkv1.Restriction, change store.Change) error {
	_, err := r.cfg.Commits.Do(ctx, store.Commit{Changes: []store.Change{change}})
	if err == nil {
		r.publish(key, wire)
	}
	return err
}

// publish puts a restriction into effect, or removes it if wire is nil.
func (r *Remote) publish(key access.AuthorKey, wire *linkv1.Restriction) {
	all := maps.Clone(r.All())
	all[key] = wire
	if wire == nil {
		delete(all, key)
		delete(r.used, key)
	}
	r.stored.Store(&all)
	r.cfg.Changed()
	r.cfg.Commits.Pulse.Kick()
}

func (r *Remote) run(ctx context.Context) error {
	for ticks := time.Tick(unusedFor / 4); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-ticks:
			r.Sweep(ctx, time.Now().Add(-unusedFor))
		}
	}
}

// Sweep removes the restrictions that no definition needs, and that were last used before a time.
func (r *Remote) Sweep(ctx context.Context, before time.Time) {
	if len(r.All()) == 0 {
		return
	}
	needed := map[access.AuthorKey]bool{}
	for _, d := range r.definitions() {
		needed[keyOf(d.author)] = true
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	for key, used := range r.used {
		if !needed[key] && used.Before(before) {
			_ = r.commit(ctx, key, nil, store.DeleteRecord{Space: space, Key: key.Link + "/" + key.Author}) // the next sweep tries again
		}
	}
}

func keyOf(who access.Principal) access.AuthorKey {
	return access.AuthorKey{Link: who.Link, Author: who.Author}
}
