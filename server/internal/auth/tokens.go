package auth

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/audit"
	"banyan/server/internal/controller"
	"banyan/store"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// Bounds of a token's lifetime.
const (
	defaultTokenLifetime = 90 * 24 * time.Hour
	minTokenLifetime     = time.Minute
	maxTokenLifetime     = 10 * 365 * 24 * time.Hour
	mostTokensOfUser     = 100
)

// Tokens is the controller of API tokens, which are contexts below their user, and finds whose a presented one is.
type Tokens struct {
	controller.Passive
	node    string
	now     func() time.Time
	tree    *tree.Tree
	store   *store.Store
	commits *controller.Commits
	kinds   controller.Kinds
	audit   *audit.Log
	log     hclog.Logger
	wake    chan struct{} // a token was used for the first time

	Mu     sync.Mutex // guards the rest
	Stale  bool
	byHash map[TokenHash]*apiToken
	known  map[model.ContextID]*apiToken
	unread map[model.ContextID]error // why those are not known that the tree has besides
}

// apiToken is a token as it is judged by. It never changes, but for when and from where it was used.
type apiToken struct {
	hash    TokenHash
	ID      model.ContextID
	Path    model.Path
	User    string
	Expires model.Time
	Scope   *access.Scope  // nil: all that the user may do
	from    []netip.Prefix // none: from everywhere
	streams atomic.Int64
	allowed Allowance

	mu      sync.Mutex // guards the rest
	used    model.Time
	address string // of the last request
	told    bool   // use that is known to the tree
}

// Check refuses what would make a token of a known text.
func (t *Tokens) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	return &model.Error{
		Kind: model.KindUnsupported, Detail: "a token is drawn by the node and cannot be changed", Remedy: "call " + FunctionCreateToken + " of the user",
	}
}

// tokenTerms is what is asked for of a token to be made.
type tokenTerms struct {
	name     string
	lifetime time.Duration
	scope    []access.Rule
	scoped   bool
	from     []netip.Prefix
}

// mostNets bounds the networks from which a token can be used.
const mostNets = 100

func readTerms(g controller.Arguments) (tokenTerms, error) {
	t := tokenTerms{name: g.Text("name", ""), lifetime: defaultTokenLifetime}
	if v := g["lifetime"]; !v.IsNone() {
		t.lifetime = v.Duration()
	}
	if t.lifetime < minTokenLifetime || t.lifetime > maxTokenLifetime {
		return t, model.Errorf(model.KindInvalid, "a token lives between %s and %s, not %s", minTokenLifetime, maxTokenLifetime, t.lifetime)
	}
	var err error
	if v := g["scope"]; !v.IsNone() {
		t.scoped = true
		if t.scope, err = rulesOf(v); err != nil {
			return t, err
		}
		if _, err = access.NewScope(t.name, t.scope); err != nil {
			return t, err
		}
	}
	t.from, err = parseNets(g.Text("from", ""))
	return t, err
}

// parseNets reads networks and addresses, separated by commas.
func parseNets(text string) ([]netip.Prefix, error) {
	var nets []netip.Prefix
	for _, part := range controller.SplitList(text) {
		prefix, err := netip.ParsePrefix(part)
		if err != nil {
			var addr netip.Addr
			if addr, err = netip.ParseAddr(part); err == nil {
				prefix, err = addr.WithZone("").Prefix(addr.BitLen())
			}
		}
		if err != nil {
			return nil, model.Errorf(model.KindInvalid, "%.64q is neither a network like 10.1.0.0/16 nor an address", part)
		}
		nets = append(nets, prefix.Masked())
	}
	if len(nets) > mostNets {
		return nil, model.Errorf(model.KindInvalid, "%d networks, at most %d are allowed", len(nets), mostNets)
	}
	return nets, nil
}

// create draws a token for a user and keeps its hash. The conditions are what the right to give it was judged by.
func (t *Tokens) create(ctx context.Context, user *tree.Context, terms tokenTerms, conditions []store.Condition) ([]model.Argument, error) {
	folder, err := user.Path.Child("tokens")
	if err != nil {
		return nil, err
	}
	if existing, more := t.tree.Children(folder, "", mostTokensOfUser); more || len(existing) >= mostTokensOfUser {
		return nil, model.Errorf(model.KindExhausted, "the user has %d tokens, no more are allowed: remove some", mostTokensOfUser)
	}
	var number [6]byte
	_, _ = rand.Read(number[:]) // it never fails
	path, err := folder.Child(hex.EncodeToString(number[:]))
	if err != nil {
		return nil, err
	}
	token, hash := DrawToken(TokenPrefix)
	expires := model.TimeOf(t.now().Add(terms.lifetime))
	settings := []store.Setting{{Name: settingHash, Value: model.Bytes(hash[:])}, {Name: settingExpires, Value: model.Instant(expires)}}
	if terms.scoped {
		settings = append(settings, store.Setting{Name: settingScoped, Value: model.Bool(true)}, store.Setting{Name: settingScope, Value: RulesValue(terms.scope)})
	}
	if len(terms.from) > 0 {
		settings = append(settings, store.Setting{Name: SettingFrom, Value: model.String(netsText(terms.from))})
	}
	_, err = t.commits.Do(ctx, store.Commit{
		Conditions: append([]store.Condition{{Target: store.ByID(user.ID)}}, conditions...),
		Changes: []store.Change{
			store.PutSchema{Schema: t.kinds[controller.KindToken].Schema},
			store.Create{ID: t.commits.NewID(), Path: path, Label: terms.name, Schema: t.kinds[controller.KindToken].Schema.Hash, Settings: settings},
		},
	})
	if err != nil {
		return nil, err
	}
	return []model.Argument{
		{Name: "token", Value: model.String(token)}, {Name: "expires", Value: model.Instant(expires)},
		{Name: "path", Value: model.Ref(model.Address{Path: path})},
	}, nil
}

func netsText(nets []netip.Prefix) string {
	texts := make([]string, len(nets))
	for i, n := range nets {
		texts[i] = n.String()
	}
	return strings.Join(texts, ",")
}

// changed marks that tokens came or went.
func (t *Tokens) changed() {
	t.Mu.Lock()
	t.Stale = true
	t.Mu.Unlock()
}

// find is the token of a hash.
func (t *Tokens) find(ctx context.Context, hash TokenHash) *apiToken {
	t.Mu.Lock()
	defer t.Mu.Unlock()
	if t.Stale {
		t.read(ctx)
	}
	return t.byHash[hash]
}

// ByID is the token that is a context, nil for none. One that is there and could not be read is an error.
func (t *Tokens) ByID(ctx context.Context, id model.ContextID) (*apiToken, error) {
	t.Mu.Lock()
	defer t.Mu.Unlock()
	if t.Stale {
		t.read(ctx)
	}
	return t.known[id], t.unread[id]
}

// Caller is as whom a token acts that is shown from an address; the address is empty where nobody asks but an open stream.
func (t *Tokens) Caller(ctx context.Context, hash TokenHash, address string) (Caller, bool) {
	found := t.find(ctx, hash)
	if found == nil || model.TimeOf(t.now()) >= found.Expires {
		return Caller{}, false
	}
	if _, enabled := EnabledUser(t.tree, found.User); !enabled {
		return Caller{}, false
	}
	if address != "" && !t.use(ctx, found, address) {
		return Caller{}, false
	}
	alive := func() bool {
		_, still := t.Caller(context.Background(), hash, "")
		return still
	}
	who := Principal(found.User, t.node)
	who.Scope = found.Scope
	return Caller{
		Principal: who, Expires: found.Expires, Alive: alive, Token: found, streams: &found.streams, Allowance: &found.allowed,
		From: address + ", token " + found.Path.Base(), Address: address,
	}, true
}

// use notes that a token was used, or refuses it where it may not be used from there.
func (t *Tokens) use(ctx context.Context, found *apiToken, address string) bool {
	if !within(found.from, address) {
		t.audit.Refused(ctx, store.Audit{
			Who: found.User, From: audit.Text(address), Operation: "token", Path: found.Path.String(), Outcome: audit.OutcomeRefused + ": it may not be used from this address",
		})
		return false
	}
	found.mu.Lock()
	defer found.mu.Unlock()
	if found.used == 0 {
		select {
		case t.wake <- struct{}{}:
		default:
		}
	}
	found.used, found.address, found.told = model.TimeOf(t.now()), address, false
	return true
}

// within reports whether an address, HOST:PORT, lies in one of the networks, or there are none.
func within(nets []netip.Prefix, address string) bool {
	if len(nets) == 0 {
		return true
	}
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return false
	}
	addr := at.Addr().Unmap().WithZone("")
	return slices.ContainsFunc(nets, func(n netip.Prefix) bool { return n.Contains(addr) })
}
