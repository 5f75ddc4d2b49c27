package failover

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"banyan/internal/backoff"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/store"
)

// The roster holds the members' addresses, and changing it needs a majority that can reach each
// other. So new addresses are first written to movesFile on each stopped member. A member that starts
// with such a file announces its addresses to the others until a leader has committed them.

const movesFile = "moves.json"

// move overrides a member's address with To, for as long as the roster still has From.
type move struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// moves is the content of movesFile.
type moves struct {
	Self    *Member         `json:"self,omitempty"` // this member with its new addresses
	Members map[string]move `json:"members"`        // by key
}

// addressBook says where to dial the members.
type addressBook struct {
	roster func() *Roster

	mu sync.Mutex // guards moves.Members
	moves
}

func loadAddresses(dir string, roster func() *Roster) (*addressBook, error) {
	b := &addressBook{roster: roster}
	if err := loadJSON(filepath.Join(dir, Folder, movesFile), &b.moves); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if b.Members == nil {
		b.Members = map[string]move{}
	}
	return b, nil
}

// addressOf returns a member's address. m may be from an older roster.
func (b *addressBook) addressOf(m *Member) string {
	if b == nil {
		return m.Address
	}
	m = cmp.Or(b.roster().byKey(m.Key), m)
	b.mu.Lock()
	defer b.mu.Unlock()
	if moved := b.Members[m.Key]; moved.From == m.Address {
		return moved.To
	}
	return m.Address
}

func (b *addressBook) record(m *Member, address string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.Members[m.Key] = move{From: m.Address, To: address}
}

// pending forgets the moves that the roster has made obsolete, and returns the rest.
func (b *addressBook) pending() map[string]move {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.Members, func(key string, moved move) bool {
		m := b.roster().byKey(key)
		return m == nil || m.Address != moved.From || m.Address == moved.To
	})
	return maps.Clone(b.Members)
}

func (m *Member) hasAddressesOf(other *Member) bool {
	sameAddresses := m.Address == other.Address && m.API == other.API && m.Links == other.Links
	return sameAddresses && slices.Equal(m.Hosts, other.Hosts)
}

// Move describes new addresses for a stopped member and the others of its cluster.
type Move struct {
	// Addresses are the new cluster addresses by member name. Those that are left out stay.
	Addresses map[string]string
	// Describe returns this member with its new addresses, and where it listens for members. It gets
	// the member as it was, its former listen address, and its new cluster address.
	Describe func(before Member, listen, address string) (Member, string, error)
}

// Readdress notes new addresses in the directory of a stopped member, and returns that member.
// It may be repeated, for example to correct a mistake.
func Readdress(dir string, to Move) (Member, error) {
	self, roster, err := loadMembership(dir)
	if err != nil {
		return Member{}, err
	}
	lock, err := store.Lock(filepath.Join(dir, Folder))
	if err != nil {
		return Member{}, &model.Error{Kind: model.KindConflict, Detail: "the member is running", Err: err, Remedy: "stop it first"}
	}
	defer lock.Close()
	before := roster.byKey(self.public())
	if before == nil {
		return Member{}, errRemoved
	}

	book, err := loadAddresses(dir, func() *Roster { return roster })
	if err == nil {
		err = book.set(to.Addresses)
	}
	if err != nil {
		return Member{}, err
	}
	after, listen, err := to.Describe(*cmp.Or(book.Self, before), self.Listen, book.addressOf(before))
	if err = cmp.Or(err, after.Validate()); err != nil {
		return Member{}, err
	}
	if err := saveJSON(filepath.Join(dir, Folder, movesFile), moves{Self: &after, Members: book.pending()}); err != nil {
		return Member{}, err
	}
	self.Listen = listen
	return after, saveJSON(filepath.Join(dir, Folder, identityFile), self)
}

// set validates and records addresses that an administrator gave, by member name.
func (b *addressBook) set(addresses map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(addresses)) {
		m, err := b.roster().named(name)
		if err != nil {
			return model.Errorf(model.KindNotFound, "the cluster has no member %q; `banyan cluster status --dir DIR` lists them", name)
		}
		moved := *m
		moved.Address = addresses[name]
		if err := moved.Validate(); err != nil {
			return err
		}
		b.record(m, moved.Address)
	}
	names := map[string]string{}
	for _, m := range b.roster().Members {
		address := b.addressOf(&m)
		if other, taken := names[address]; taken {
			return model.Errorf(model.KindInvalid, "members %s and %s would both be at %s", other, m.Name, address)
		}
		names[address] = m.Name
	}
	return nil
}

// announceMove sends this member's new addresses to the others until the roster has them. It also
// removes from movesFile what the roster already has.
func (g *Group) announceMove(ctx context.Context) {
	book := g.network.addresses
	stored := moves{Self: book.Self, Members: book.pending()}
	for more := true; more; more = backoff.Sleep(ctx, watchEvery) {
		left := moves{Self: stored.Self, Members: book.pending()}
		if now := g.Roster().byKey(g.self.public()); left.Self != nil && (now == nil || now.hasAddressesOf(left.Self)) {
			left.Self = nil
		}
		if left.Self != stored.Self || !maps.Equal(left.Members, stored.Members) {
			if err := g.storeMoves(left); err != nil {
				g.fail(err)
				return
			}
			stored = left
		}
		if left.Self == nil {
			continue
		}
		var announcing sync.WaitGroup
		for _, m := range g.Roster().Members {
			if m.id() != g.id {
				announcing.Go(func() { _, _ = g.network.ask(ctx, &m, &request{Kind: kindMoved, Member: left.Self}) }) // repeated soon
			}
		}
		_ = g.commitMove(g.self.public(), left.Self) // likewise
		announcing.Wait()
	}
}

func (g *Group) storeMoves(left moves) error {
	if left.Self != nil || len(left.Members) > 0 {
		return saveJSON(g.path(movesFile), left)
	}
	if err := os.RemoveAll(g.path(movesFile)); err != nil {
		return err
	}
	return atomicfile.SyncDir(g.path())
}

// serveMoved records the caller's new addresses. A member can move only itself.
func (g *Group) serveMoved(conn *memberConn, q *request) error {
	m := g.Roster().byKey(conn.key)
	if m == nil || q.Member == nil || q.Member.Validate() != nil {
		return refuse(conn, errBadMessage)
	}
	g.network.addresses.record(m, q.Member.Address)
	if err := g.commitMove(conn.key, q.Member); err != nil {
		return refuse(conn, err)
	}
	return send(conn, &reply{})
}

// commitMove puts a member's new addresses into the roster, if this member is the leader.
func (g *Group) commitMove(key string, to *Member) error {
	t, m := g.term.Load(), g.Roster().byKey(key)
	if t == nil || m == nil || m.hasAddressesOf(to) {
		return nil
	}
	return t.changeMember("member has new addresses", m, func(m *Member) {
		m.Address = to.Address
		m.API = to.API
		m.Links = to.Links
		m.Hosts = to.Hosts
	})
}
