package leavers

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/text/clip"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/store"
)

const (
	reviewSpace = "reviewed" // of the records, whose keys are the IDs of definitions

	recordsPerCommit = 10_000
	rowsPerPage      = 250
	maxCellBytes     = 1000
)

// mark identifies what a review has accepted. Another author, or another ending, needs a new one.
func (d *definition) mark() string {
	sum := sha256.Sum256([]byte(string(d.ending) + " " + cmp.Or(d.SettingNamed(runas.SettingPrincipal).Text(), d.user)))
	return hex.EncodeToString(sum[:8])
}

func (s *Service) loadReviews(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.Store.Records(ctx, reviewSpace, "", func(key string, value []byte) error {
		if id, err := model.ParseContextID(key); err == nil {
			s.reviewed[id] = string(value)
		}
		return nil
	})
}

func (s *Service) isReviewed(d *definition) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reviewed[d.ID] == d.mark()
}

// storeReviews sets the marks of definitions. An empty one forgets the review.
func (s *Service) storeReviews(ctx context.Context, marks map[model.ContextID]string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var ids []model.ContextID
	for id, mark := range marks {
		if s.reviewed[id] != mark {
			ids = append(ids, id)
		}
	}

	for part := range slices.Chunk(ids, recordsPerCommit) {
		changes := make([]store.Change, len(part))
		for i, id := range part {
			changes[i] = store.PutRecord{Space: reviewSpace, Key: id.String(), Value: []byte(marks[id])}
			if marks[id] == "" {
				changes[i] = store.DeleteRecord{Space: reviewSpace, Key: id.String()}
			}
		}
		if _, err := s.Commits.Do(ctx, store.Commit{Changes: changes}); err != nil {
			return err
		}
		for _, id := range part {
			s.reviewed[id] = marks[id]
			if marks[id] == "" {
				delete(s.reviewed, id)
			}
		}
	}
	return nil
}

// visibleOf returns the definitions that a caller sees and that the arguments user and token_id select.
// Without a user, those are the ones that a departure has affected.
func (s *Service) visibleOf(decider *access.Decider, by access.Principal, given controller.Arguments) []*definition {
	user, token := given.Text("user", ""), given.Text(tokenField.Name, "")
	return s.definitions(decider, func(d *definition) bool {
		selected := d.user == user || user == "" && d.effect(decider) != unaffected
		return selected && (token == "" || d.author.Tenure.Token == token) && controller.Sees(decider, by, &d.Context)
	})
}

func (s *Service) list(_ context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
	table := &model.Table{}
	for _, name := range []string{"user", "path", "kind", "reason", "token_id", "effect", "destinations"} {
		table.Columns = append(table.Columns, model.Column{Name: name, Type: model.TypeString})
	}
	table.Columns = append(table.Columns, model.Column{Name: "reviewed", Type: model.TypeBool})

	decider := s.Router.Decider()
	all := s.visibleOf(decider, by, given)
	from := int(min(max(given["offset"].Int64(), 0), int64(len(all))))
	next := min(from+rowsPerPage, len(all))
	for _, d := range all[from:next] {
		table.Rows = append(table.Rows, []model.Value{
			model.String(d.user), model.String(d.Path.String()), model.String(d.Schema.Kind), model.String(string(d.ending)),
			model.String(d.author.Tenure.Token), model.String(d.describe(d.effect(decider))), model.String(d.destinationsFor(decider, by)), model.Bool(s.isReviewed(d)),
		})
	}
	if next == len(all) {
		next = 0
	}
	return []model.Argument{{Name: "definitions", Value: model.TableValue(table)}, {Name: "next", Value: model.Int64(int64(next))}}, nil
}

// destinationsFor lists where a definition sends. Addresses are only for those who may configure it.
func (d *definition) destinationsFor(decider *access.Decider, by access.Principal) string {
	var all []string
	for _, path := range d.targets() {
		all = append(all, path.String())
	}
	if d.mayConfigure(decider, by) {
		all = append(all, d.addresses()...)
	}
	return clip.Marked(strings.Join(all, ", "), maxCellBytes, "…")
}

func (d *definition) mayConfigure(decider *access.Decider, who access.Principal) bool {
	return decider.Decide(access.Question{Principal: who, Entity: access.Entity{Path: d.Path, Kind: d.Schema.Kind}, Need: model.RightConfigure}).Allowed
}

// review accepts the definitions of a user that the caller could change instead.
func (s *Service) review(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
	if _, err := s.userOf(given); err != nil {
		return nil, err
	}

	decider := s.Router.Decider()
	marks := map[model.ContextID]string{}
	for _, d := range s.visibleOf(decider, by, given) {
		if d.effect(decider) != unaffected && d.mayConfigure(decider, by) {
			marks[d.ID] = d.mark()
		}
	}
	return []model.Argument{count(len(marks))}, s.storeReviews(ctx, marks)
}

// userOf returns the path of the argument user, who may have been removed.
func (s *Service) userOf(given controller.Arguments) (model.Path, error) {
	name := given.Text("user", "")
	path, err := controller.UsersPath.Child(name)
	isTheirs := func(d *definition) bool { return d.user == name } // they may have left in an earlier release
	_, known := s.Accounts.RulesOf(name)
	if err != nil || !known && len(s.definitions(s.Router.Decider(), isTheirs)) == 0 {
		return path, &model.Error{Kind: model.KindInvalid, Detail: "no user of this name is known", Remedy: "`banyan users leavers` lists them"}
	}
	return path, nil
}
