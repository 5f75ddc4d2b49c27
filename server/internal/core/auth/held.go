package auth

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"sync"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// HeldSpace has a record under the ID of each user and token that a restore has held, because it may have
// been revoked since the backup. A held user cannot sign in, and a held token only delivers data.
const HeldSpace = "held"

// The node's functions for held users and tokens.
const (
	FunctionHeld    = "held"
	FunctionRelease = "release_held"
)

var heldFunction = model.Function{
	Name: FunctionHeld, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Lists the users and tokens that are held since a restore.",
	Results:     []model.Field{{Name: "held", Type: model.TypeTable, Description: "One row for each that the caller may see, up to 2,000."}},
}

var releaseFunction = model.Function{
	Name: FunctionRelease, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Lets a user or a token that is held since a restore work again. It takes administer on /**.",
	Parameters:  []model.Field{{Name: "what", Type: model.TypeString, Description: "A path that held lists, or the word all."}},
	Results:     []model.Field{{Name: "released", Type: model.TypeInt64, Description: "How many were released."}},
}

var heldColumns = []model.Column{{Name: "path", Type: model.TypeString}, {Name: "kind", Type: model.TypeString}, {Name: "label", Type: model.TypeString}}

// ErrHeld refuses what a held credential may not do.
var ErrHeld error = &model.Error{
	Kind: model.KindDenied, Detail: "this user or token is held since the node was restored from a backup",
	Remedy: "an administrator can release it with `banyan users release`",
}

// holds caches the records of HeldSpace.
type holds struct{ ids sync.Map }

func (h *holds) has(id model.ContextID) bool {
	_, held := h.ids.Load(id)
	return held
}

func (h *holds) load(ctx context.Context, s *store.Store) error {
	return s.Records(ctx, HeldSpace, "", func(key string, _ []byte) error {
		id, err := model.ParseContextID(key)
		h.ids.Store(id, true)
		return err
	})
}

// IsHeld reports whether a caller may only deliver readings and events.
func (a *Auth) IsHeld(c *Caller) bool { return a.Sessions.held.has(c.credential) }

// IsHeld reports whether a token may only deliver readings and events.
func (t *Tokens) IsHeld(token *apiToken) bool { return t.external.sessions.held.has(token.ID) }

func (a *Auth) heldContexts() (found []tree.Context) {
	a.Policies.Tree.Walk(controller.UsersPath, nil, func(c *tree.Context) bool {
		if a.Sessions.held.has(c.ID) {
			found = append(found, *c)
		}
		return true
	})
	return found
}

func (a *Auth) listHeld(_ context.Context, by access.Principal, _ controller.Arguments) ([]model.Argument, error) {
	table := &model.Table{Columns: heldColumns}
	decider := a.Policies.Decider()
	for _, c := range a.heldContexts() {
		if len(table.Rows) < MostTold && controller.Sees(decider, by, &c) {
			table.Rows = append(table.Rows, []model.Value{model.String(c.Path.String()), model.String(c.Schema.Kind), model.String(c.Label)})
		}
	}
	return []model.Argument{{Name: "held", Value: model.TableValue(table)}}, nil
}

func (a *Auth) release(ctx context.Context, by access.Principal, g controller.Arguments) ([]model.Argument, error) {
	everything := []access.Rule{{Pattern: model.Everything, Right: model.RightAdminister}}
	if err := a.Policies.Decider().CanGrant(by, everything); err != nil {
		return nil, err
	}

	var ids []model.ContextID
	var changes []store.Change
	for _, c := range a.heldContexts() {
		if what := g.Text("what", ""); what == "all" || what == c.Path.String() {
			ids = append(ids, c.ID)
			changes = append(changes, store.DeleteRecord{Space: HeldSpace, Key: c.ID.String()})
		}
	}
	if err := commitInParts(ctx, a.External.env.Commits, changes); err != nil {
		return nil, err
	}

	for _, id := range ids {
		a.Sessions.held.ids.Delete(id)
	}
	a.Policies.Changed() // brokers decide anew
	controller.Signal(a.Sessions.factors.changed)
	return []model.Argument{{Name: "released", Value: model.Int64(int64(len(ids)))}}, nil
}

// AccessRecord is a record that limits the access of a user or a token.
type AccessRecord struct {
	Value []byte `json:"value"`
	// Digest changes with the access. The use of a TOTP code does not change it, but that of a recovery code does.
	Digest []byte `json:"digest"`
}

// AccessRecords returns the records that a restore must not take back, by their context's ID and their space.
func AccessRecords(ctx context.Context, s *store.Store, sealer *pki.Sealer) (map[string]map[string]AccessRecord, error) {
	all := map[string]map[string]AccessRecord{}
	for _, space := range []string{totpSpace, disabledSpace, refusedSpace, HeldSpace} {
		err := s.Records(ctx, space, "", func(key string, value []byte) error {
			digest := sha256.Sum256(value)
			if space == totpSpace {
				digest = factorDigest(sealer, key, value)
			}
			if all[key] == nil {
				all[key] = map[string]AccessRecord{}
			}
			all[key][space] = AccessRecord{Value: bytes.Clone(value), Digest: digest[:]}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

func factorDigest(sealer *pki.Sealer, key string, sealed []byte) [sha256.Size]byte {
	user, _ := model.ParseContextID(key)
	plain, _ := sealer.Open(sealed, user, totpSpace)
	var f factor
	_ = json.Unmarshal(plain, &f) // all that cannot be read are alike
	f.Step = 0
	plain, _ = json.Marshal(f) // plain fields
	return sha256.Sum256(plain)
}

// AccessRecordsChanged signals that AccessRecords may have changed. It serves one receiver.
func (a *Auth) AccessRecordsChanged() <-chan struct{} { return a.Sessions.factors.changed }
