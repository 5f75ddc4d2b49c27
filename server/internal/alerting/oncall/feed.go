package oncall

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/oncall/rota"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
	"banyan/store"
	"banyan/tree"
)

const (
	feedPath    = "/v1/rota.ics"
	feedSpace   = "rota-feeds"
	feedAhead   = 90 * day
	feedTimeout = 8 * time.Second
)

// feed is the record of one user's calendar link to one rota, which may be mounted. It holds the
// IDs of both, so that a new user or rota of the same name inherits nothing.
type feed struct {
	Hash    []byte          `json:"hash"`
	Path    model.Path      `json:"path"`
	Rota    model.ContextID `json:"rota"`
	User    string          `json:"user"`
	Account model.ContextID `json:"account"`
	Restore string          `json:"restore"` // see auth.LastRestore
}

// feedKey is the key of a feed's record, and the part of its token before the dot.
func feedKey(user *tree.Context, path model.Path) string {
	sum := sha256.Sum256([]byte(user.Path.String() + " " + isolation.WithoutWorker(path)))
	return hex.EncodeToString(sum[:12])
}

// issueFeed makes a link, which replaces the user's previous one for that rota.
func (s *Service) issueFeed(r *http.Request, user *tree.Context) (any, error) {
	path, err := model.ParsePath(r.URL.Query().Get("path"))
	if err != nil {
		return nil, invalid.In("path", err)
	}
	c, there := s.cfg.Tree.Lookup(path)
	if !there || c.Schema.Kind != Kind || !controller.Sees(s.cfg.Router.Decider(), auth.Principal(user.Path.Base(), s.cfg.Name), &c) {
		return nil, model.Errorf(model.KindNotFound, "there is no rota %s", path)
	}

	key := feedKey(user, path)
	token, hash := auth.DrawToken(key + ".")
	record, err := json.Marshal(feed{Hash: hash[:], Path: path, Rota: c.ID, User: user.Path.Base(), Account: user.ID, Restore: auth.LastRestore(s.cfg.Store)})
	if err != nil {
		return nil, err
	}

	err = s.commit(r, user, "new calendar link for "+path.String(), store.PutRecord{Space: feedSpace, Key: key, Value: record})
	return map[string]string{"link": feedPath + "?token=" + token}, err
}

// revokeFeed deletes a link. It needs no right on the rota, which the user may have lost.
func (s *Service) revokeFeed(r *http.Request, user *tree.Context) (any, error) {
	path, err := model.ParsePath(r.URL.Query().Get("path"))
	if err != nil {
		return nil, invalid.In("path", err)
	}

	key := feedKey(user, path)
	if _, found, err := s.cfg.Store.Record(r.Context(), feedSpace, key); !found {
		return nil, cmp.Or[error](err, model.Errorf(model.KindNotFound, "%s has no calendar link for %s", user.Path.Base(), path))
	}
	return struct{}{}, s.commit(r, user, "revoked the calendar link for "+path.String(), store.DeleteRecord{Space: feedSpace, Key: key})
}

// MoveFeeds makes the calendar links to a tenant's rotas lead to those in its new home.
func (s *Service) MoveFeeds(ctx context.Context, homes *references.Move) error {
	var changes []store.Change
	err := s.cfg.Store.Records(ctx, feedSpace, "", func(key string, value []byte) error {
		var f feed
		_ = json.Unmarshal(value, &f) // a damaged one has no path
		path, moves := homes.NewPath(f.Path)
		if c, there := s.cfg.Tree.Lookup(path); moves && there && f.Rota != c.ID {
			f.Path, f.Rota = path, c.ID
			moved, _ := json.Marshal(f) // it was just decoded
			changes = append(changes, store.PutRecord{Space: feedSpace, Key: key, Value: moved})
		}
		return nil
	})
	if err == nil && len(changes) > 0 {
		_, err = s.cfg.Commits.Do(ctx, store.Commit{Changes: changes})
	}
	return err
}

// feedOf returns the user and the rota of a valid token.
func (s *Service) feedOf(ctx context.Context, token string) (string, *tree.Context, error) {
	key, _, _ := strings.Cut(token, ".")
	record, _, err := s.cfg.Store.Record(ctx, feedSpace, key)
	if err != nil {
		return "", nil, err
	}

	var f feed
	hash := sha256.Sum256([]byte(token))
	genuine := json.Unmarshal(record, &f) == nil && subtle.ConstantTimeCompare(f.Hash, hash[:]) == 1
	user, enabled := auth.EnabledUser(s.cfg.Tree, f.User)
	c, _ := s.cfg.Tree.Lookup(f.Path)
	current := user.ID == f.Account && c.ID == f.Rota && f.Restore == auth.LastRestore(s.cfg.Store)
	if !genuine || !enabled || !current {
		return "", nil, &model.Error{Kind: model.KindNotFound, Detail: "this calendar link is not valid", Remedy: "make a new one with `banyan oncall feed`"}
	}
	return f.User, &c, nil
}

// serveFeed serves a calendar. It asks the rota's owner with the user's current rights, so it fails
// while the owner is unreachable. The parameter "only" restricts it to one user's shifts.
func (s *Service) serveFeed(w http.ResponseWriter, r *http.Request) error {
	ctx, cancel := context.WithTimeout(r.Context(), feedTimeout)
	defer cancel()
	user, c, err := s.feedOf(ctx, r.URL.Query().Get("token"))
	if err != nil {
		return err
	}

	now := s.cfg.Now()
	answer, err := s.cfg.Router.Execute(ctx, auth.Principal(user, s.cfg.Name), router.Request{
		Op: controller.OpCall, Path: c.Path, Name: functionSchedule,
		Arguments: []model.Argument{
			{Name: "from", Value: model.String(now.Add(-keepPast).Format(time.RFC3339))},
			{Name: "for", Value: model.Duration(keepPast + feedAhead)},
		},
	})
	if err != nil {
		return err
	}
	table := controller.ArgumentsOf(answer.Results)["shifts"].Table()
	if table == nil {
		return model.Errorf(model.KindUnavailable, "the rota's node has sent no schedule")
	}

	w.Header().Set("Content-Type", "text/calendar; charset=utf-8")
	calendar := rota.Calendar(c.ID.String(), cmp.Or(c.Label, c.Path.String()), shiftsOf(table, r.URL.Query().Get("only")), now)
	_, _ = io.WriteString(w, calendar) // it fails only when the client has gone
	return nil
}

// shiftsOf converts a schedule. It leaves out the shifts that count as gaps.
func shiftsOf(table *model.Table, only string) (shifts []rota.Shift) {
	for _, row := range table.Rows {
		cell := cellsOf(table, row)
		duty := rota.Duty{User: cell["user"].Text(), Override: cell["override"].Text()}
		if wanted := only == "" || only == duty.User; wanted && cell["problem"].Text() == "" {
			shifts = append(shifts, rota.Shift{Duty: duty, From: cell["from"].Time().Std(), Until: cell["until"].Time().Std()})
		}
	}
	return shifts
}
