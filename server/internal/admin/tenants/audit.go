package tenants

import (
	"cmp"
	"context"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

// A tenant's audit log is a view of the log of the node that has its users. That node records what it
// forwards, so the view needs no worker, and outlasts a move.

// auditSpace has a tenant's auditScope under its ID.
const auditSpace = "tenant-audit"

const (
	functionAudit   = audit.FunctionAudit
	functionTunnels = "tunnel_records"
)

// auditScope lists the homes that a tenant has had since its log began, oldest first.
type auditScope []auditHome

func (s auditScope) endsAt(home model.Path) bool { return len(s) > 0 && s[len(s)-1].Path == home }

// auditHome is a tenant's home, from the row after After until the next home begins.
type auditHome struct {
	Path  model.Path `json:"path"`
	After uint64     `json:"after"`
}

// noteAuditScope returns a tenant's scope, after recording its present home. The first call begins its log,
// which therefore has nothing from before an upgrade, and nothing of an earlier tenant of the name.
func (s *Service) noteAuditScope(ctx context.Context, tenant *tree.Context) (scope auditScope, err error) {
	s.auditing.Lock()
	defer s.auditing.Unlock()
	stored, found, err := s.Store.Record(ctx, auditSpace, tenant.ID.String())
	if found {
		err = json.Unmarshal(stored, &scope)
	}
	if err != nil {
		return nil, err
	}
	now, exists := isolation.At(s.Tree, tenant.Path)
	if !exists || now.ID != tenant.ID {
		return nil, model.Errorf(model.KindConflict, "the tenant was removed")
	}
	if scope.endsAt(homeOf(&now)) {
		return scope, nil
	}

	scope = append(scope, auditHome{Path: homeOf(&now), After: s.Store.AuditHead().Seq})
	stored, _ = json.Marshal(scope) // plain fields
	return scope, s.create(ctx, tenant, []store.Change{store.PutRecord{Space: auditSpace, Key: tenant.ID.String(), Value: stored}})
}

// noteAuditScopes updates the scopes of the tenants whose users are here, and deletes those of removed tenants.
func (s *Service) noteAuditScopes(ctx context.Context) {
	unclaimed := map[string]auditScope{}
	err := s.Store.Records(ctx, auditSpace, "", func(key string, value []byte) error {
		var scope auditScope
		_ = json.Unmarshal(value, &scope) // noteAuditScope reports a damaged one
		unclaimed[key] = scope
		return nil
	})
	for _, tenant := range controller.DirectlyBelow(s.Tree, isolation.Root) {
		scope := unclaimed[tenant.ID.String()]
		delete(unclaimed, tenant.ID.String())
		if scope.endsAt(homeOf(&tenant)) {
			continue
		}
		users, _ := tenant.Path.Child("users") // three segments always fit
		if c, exists := s.Tree.Lookup(users); exists && controller.Own(&c) && c.Schema.Kind == isolation.KindUsers {
			_, failure := s.noteAuditScope(ctx, &tenant)
			err = cmp.Or(err, failure)
		}
	}
	for key := range unclaimed {
		_, failure := s.Commits.Do(ctx, store.Commit{Changes: []store.Change{store.DeleteRecord{Space: auditSpace, Key: key}}})
		err = cmp.Or(err, failure)
	}
	if err != nil && ctx.Err() == nil {
		s.Log.Warn("the audit logs of tenants cannot be set up now", "error", err)
	}
}

// listAudit implements the functions that read a tenant's audit log.
func (s *Service) listAudit(ctx context.Context, tenant *tree.Context, function string, given controller.Arguments, by access.Principal) ([]model.Argument, error) {
	if !isolation.Administers(s.Router.Decider(), by, tenant) {
		return nil, model.Errorf(model.KindDenied, "reading a tenant's audit log takes administer on all of the tenant")
	}
	scope, err := s.noteAuditScope(ctx, tenant)
	if err != nil {
		return nil, err
	}
	log := &auditLog{store: s.Store, tenant: tenant.Path, scope: scope}
	if function == functionTunnels {
		return s.TunnelRecords(ctx, log.find, given)
	}
	log.onlyEnds = true
	return audit.ReadPart(ctx, log.find, given)
}

// auditLog is the part of the node's audit log that a tenant may read.
type auditLog struct {
	store  *store.Store
	tenant model.Path
	scope  auditScope
	// onlyEnds leaves out the row with which a request began, once another has its outcome.
	onlyEnds bool
}

func (l *auditLog) home() model.Path { return l.scope[len(l.scope)-1].Path }

// parts returns queries that together select the tenant's rows.
func (l *auditLog) parts() []store.AuditQuery {
	signOn, _ := isolation.SignOnOf(l.tenant.Base())
	parts := []store.AuditQuery{{Path: l.tenant, After: l.scope[0].After}, {Who: signOn.String(), After: l.scope[0].After}}
	for i, home := range l.scope {
		part := store.AuditQuery{Path: home.Path, After: home.After}
		if i+1 < len(l.scope) {
			part.Before = l.scope[i+1].After + 1
		}
		if home.Path != l.tenant {
			parts = append(parts, part)
		}
	}
	return parts
}

// find is an audit.Finder. It matches the rows as they are shown, so that a filter reveals nothing else.
func (l *auditLog) find(ctx context.Context, q store.AuditQuery) (found []store.AuditRow, more bool, err error) {
	if q.Limit < 1 || q.Limit > store.MaxAuditRows {
		return nil, false, model.Errorf(model.KindInvalid, "1 to %d rows can be read at once", store.MaxAuditRows)
	}
	for _, part := range l.parts() {
		part.After = max(part.After, q.After)
		part.Before = min(cmp.Or(part.Before, q.Before), cmp.Or(q.Before, part.Before))
		part.Since, part.Until = q.Since, q.Until
		part.Operation = q.Operation
		part.Oldest, part.Limit = q.Oldest, store.MaxAuditRows

		for enough := len(found) + q.Limit; len(found) <= enough; {
			rows, cut, err := l.store.Audit(ctx, part)
			if err != nil {
				return nil, false, err
			}
			for i := range rows {
				row, shown := l.show(rows[i])
				isWanted := shown && l.matches(&row, &q)
				if isWanted && (q.Outcome != "" || !l.hasEnded(ctx, &rows[i])) {
					found = append(found, row)
				}
			}
			if !cut {
				break
			}
			if q.Oldest {
				part.After = rows[len(rows)-1].Seq
			} else {
				part.Before = rows[0].Seq
			}
		}
	}
	found, more = audit.Page(found, q)
	return found, more, nil
}

// hasEnded reports whether onlyEnds applies to a row. A tunnel's rows say different things, so both stay.
func (l *auditLog) hasEnded(ctx context.Context, row *store.AuditRow) bool {
	begins := row.Outcome == audit.OutcomeBegun || row.Outcome == audit.OutcomeForwarded
	if !l.onlyEnds || !begins || row.Operation == "tunnel" {
		return false
	}
	path, _ := model.ParsePath(row.Path) // the root if it has none
	q := store.AuditQuery{After: row.Seq, Before: row.Seq + store.MaxAuditRows, Path: path, Operation: row.Operation, Oldest: true, Limit: 10}
	later, _, _ := l.store.Audit(ctx, q) // if it fails, the row stays
	return slices.ContainsFunc(later, func(end store.AuditRow) bool {
		return end.Request == row.Request && end.Outcome != row.Outcome && end.Who == row.Who && end.What == row.What
	})
}

// matches applies the filters that parts leaves out. A path may be relative to the tenant's home.
func (l *auditLog) matches(row *store.AuditRow, q *store.AuditQuery) bool {
	path, _ := model.ParsePath(row.Path) // the root if it has none
	inHome, err := l.home().Join(q.Path)
	byPath := q.Path.Contains(path) || err == nil && inHome.Contains(path)
	byUser := q.Who == "" || row.Who == q.Who || strings.HasPrefix(row.Who, q.Who+"@")
	return byPath && byUser && strings.HasPrefix(row.Outcome, q.Outcome)
}

var ipAddress = regexp.MustCompile(`\d+(\.\d+){3}|\[[0-9a-f:.]+[^\]]*\]`)

// show returns a row as the tenant sees it, without where it came from.
func (l *auditLog) show(row store.AuditRow) (store.AuditRow, bool) {
	signOn, _ := isolation.SignOnOf(l.tenant.Base())
	bySignOn := row.Who == signOn.String()
	isOwn := bySignOn || strings.HasPrefix(row.Who, l.tenant.Base()+".")
	if !isOwn && strings.HasPrefix(row.Outcome, audit.OutcomeRefused) { // it may be another tenant's user
		return row, false
	}

	// A request that was not done may name what lies outside, as may the cause of a failure.
	if !isOwn && row.Operation != "tunnel" && row.Outcome != audit.OutcomeDone {
		row.What = ""
	}
	if parts := strings.SplitN(row.Outcome, ": ", 3); !bySignOn {
		row.Outcome = ipAddress.ReplaceAllString(strings.Join(parts[:min(2, len(parts))], ": "), "an address")
	}
	row.From, row.Decision = "", ""

	path, _ := model.ParsePath(row.Path) // the root if it has none
	if at := slices.IndexFunc(l.scope, func(h auditHome) bool { return h.Path != l.tenant && h.Path.Contains(path) }); at >= 0 {
		row.Path = l.home().String() + strings.TrimPrefix(row.Path, l.scope[at].Path.String())
	}
	return row, true
}
