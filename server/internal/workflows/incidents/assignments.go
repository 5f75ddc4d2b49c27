package incidents

import (
	"context"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/store"
)

const (
	// spaceAssigned has the time of each assignment that this node has sent, by the ID of its entry.
	spaceAssigned = "incidents-assigned"
	// assignmentAge is the age from which an assignment is no longer sent, and so need not be remembered.
	assignmentAge = 30 * 24 * time.Hour
)

func (s *Service) loadAssigned(ctx context.Context) error {
	return s.Store.Records(ctx, spaceAssigned, "", func(id string, value []byte) error {
		s.assigned[id], _ = model.ParseTime(string(value)) // a damaged one counts as old
		return nil
	})
}

// notifyAssignees sends this node's users a message for each unresolved incident that was assigned to
// them, at any tier. After a crash a message may be repeated, with the same ID.
func (s *Service) notifyAssignees(ctx context.Context, all *index.Snapshot) error {
	cutoff := model.TimeOf(s.Now().Add(-assignmentAge))
	for id := range all.ByID {
		in := all.Nearest(id)
		e, user := s.assignee(in)
		if user == "" || e.Order() < cutoff || s.assigned[e.ID] != 0 {
			continue
		}

		notice := notify.Notice{
			Key: e.ID, User: user, About: in.Context.Path, Label: "Incident " + in.ID, Severity: in.Severity,
			Message: "assigned to you: " + in.Title, Description: withNote(e.By+" has assigned incident "+in.ID+" to you", e),
		}
		if err := s.notifier.Tell(ctx, notice); err != nil {
			return err
		}
		if err := s.recordAssigned(ctx, e, cutoff); err != nil {
			return err
		}
	}
	return nil
}

// assignee returns an incident's latest assignment, and the user of this node to notify of it, or "".
// A name without @NODE means a user of the node where the assignment was written.
func (s *Service) assignee(in *index.Stored) (e *timeline.Entry, user string) {
	projected := s.Outbox.Projected(in)
	if projected.State == timeline.Resolved || projected.Owner == "" {
		return nil, ""
	}
	e = projected.Last(func(e *timeline.Entry) bool { return e.Kind == timeline.KindOwner })
	if e == nil || !e.Notify {
		return nil, ""
	}

	// A tenant's users sign in at the front node, but their channels are where its incidents are.
	name, _, _ := strings.Cut(e.Value, "@")
	if tenant, inside := isolation.Above(s.Tree, in.Context.Path); inside && strings.HasPrefix(name, tenant.Path.Base()+".") {
		if strings.HasPrefix(e.By, name+"@") {
			return nil, ""
		}
		return e, name
	}

	user, namesThisNode := strings.CutSuffix(e.Value, "@"+s.Name)
	isLocal := namesThisNode || strings.HasSuffix(e.By, "@"+s.Name)
	if !isLocal || e.By == user+"@"+s.Name {
		return nil, ""
	}
	return e, user
}

// recordAssigned records that an assignment was sent, and forgets those before the cutoff.
func (s *Service) recordAssigned(ctx context.Context, e *timeline.Entry, cutoff model.Time) error {
	s.assigned[e.ID] = e.Order()
	changes := []store.Change{store.PutRecord{Space: spaceAssigned, Key: e.ID, Value: []byte(e.Order().String())}}
	for id, at := range s.assigned {
		if at < cutoff {
			delete(s.assigned, id)
			changes = append(changes, store.DeleteRecord{Space: spaceAssigned, Key: id})
		}
	}

	_, err := s.Commits.Do(ctx, store.Commit{Changes: changes})
	return err
}
