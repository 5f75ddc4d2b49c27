package notify

import (
	"context"
	"strings"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/notify/background"
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/alerting/notify/paging"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
)

// Notice is a single message to a user of this node about an incident. It needs no route, and has
// neither reminders nor an end.
type Notice struct {
	Key                         string // a repeat with the same key has the same notification ID
	User                        string
	About                       model.Path // the user gets it only if they may view this
	Severity                    model.Severity
	Label, Message, Description string
}

// NoticeID is what the deliveries of a notice have in place of an alert's ID.
func NoticeID(key string) string { return message.NoticePrefix + key }

func isNotice(id string) bool { return strings.HasPrefix(id, message.NoticePrefix) }

// Tell queues a notice for each of the user's addresses, and saves the queue. It does nothing for a name
// that is no user's. A tenant's user gets it through the tenant's channels, if it is about that tenant
// and they reach the user.
func (s *Service) Tell(ctx context.Context, n Notice) error {
	path, _ := controller.UsersPath.Child(n.User) // the root if it is no name
	user, there := s.cfg.Tree.Lookup(path)
	if tenant, inside := isolation.Above(s.cfg.Tree, n.About); inside && isolation.Elsewhere(&tenant) == nil {
		if own, _ := tenant.Path.Join(path); len(s.cfg.OnCall.DirectoryOf(own.String()).Channels(n.User)) > 0 {
			path, user, there = own, tenant, true
		}
	}
	if !there || user.Schema.Kind != controller.KindUser && user.Schema.Kind != isolation.Kind {
		return nil
	}

	now := s.cfg.Now()
	a := Alert{
		ID: NoticeID(n.Key), Path: n.About.String(), Node: s.cfg.Name, Severity: n.Severity.String(), Since: now.UTC(), Active: true,
		Label: n.Label, Message: n.Message, Description: clip(n.Description, maxMessageBytes),
	}
	if about, there := s.cfg.Tree.Lookup(n.About); there && !controller.Own(&about) {
		a.Node = subjects.OwnerOf(&about).Name
	}
	s.nameTenant(&a, n.About)

	return s.inLoop(ctx, func(d *dispatcher) {
		if to := d.recipient(nil, path.String(), &a, now); to.User != "" {
			d.send(delivery{Notification: Notification{ID: a.ID, Event: message.EventRaised, Sender: s.cfg.Name, Alerts: []Alert{a}}, Channel: to.String()}, now)
		} else {
			d.noteUnsentNotice(user.ID, a.ID, to)
		}
		d.save(ctx, now)
	})
}

// TellAssignee queues a notice for the user to whom an alert has been assigned. It reports false unless
// that is a user of this node who may view the alert, and can be reached.
func (s *Service) TellAssignee(ctx context.Context, full *alerts.Alert, user, text string) (told bool, err error) {
	path, _ := controller.UsersPath.Child(user) // the root if it is no name
	r, now := s.userAsReader(path.String(), user), s.cfg.Now()
	if reached, _ := s.cfg.OnCall.Who(path.String(), now); reached == "" || !alerts.Visible(r.decider, r.who, full) {
		return false, nil
	}

	a := s.observedOf(full.For(r.decider, r.who), false).Alert
	a.ID, a.NoticeOf, a.Key = NoticeID(newID()), a.ID, ""
	a.Assignment = clip(text, maxMessageBytes)
	list := []Alert{a}
	s.addCurrent(list)

	return true, s.inLoop(ctx, func(d *dispatcher) {
		d.background.Refresh(ctx)
		d.background.Add(&list[0], eventRaised, background.Reader{Decider: r.decider, Who: r.who})
		to := paging.Recipient{Target: path.String(), User: user}
		d.send(delivery{Notification: Notification{ID: a.ID, Event: eventRaised, Sender: s.cfg.Name, Alerts: list}, Channel: to.String()}, now)
		d.save(ctx, now)
	})
}

// noteUnsentNotice records why a notice was not sent, for those who may see its user.
func (d *dispatcher) noteUnsentNotice(user model.ContextID, id string, to paging.Recipient) {
	entry := alerts.Entry{Time: model.TimeOf(d.cfg.Now()), Text: "no message was sent to " + to.Target + ": " + to.Problem}
	d.notes[user] = append(d.notes[user], alerts.Note{Alert: id, Failed: true, Entry: entry})
}

// mayViewNotice reports whether a reader may view what a notice is about.
func (s *Service) mayViewNotice(r reader, a *Alert) bool {
	path, _ := model.ParsePath(a.Path) // this node wrote it
	about, there := s.cfg.Tree.Lookup(path)
	return there && controller.Sees(r.decider, r.who, &about)
}
