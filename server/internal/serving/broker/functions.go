package broker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/command"
	"banyan/model"
	"banyan/server/internal/serving/broker/packet"
	"banyan/server/internal/serving/broker/sessions"
)

const (
	functionPublish = iota
	functionForget
	functionListSessions
	functionEndSession
	functionClearRetained
)

const maxListed = 1000

var countResult = []model.Field{{Name: "count", Type: model.TypeInt64, Description: "How many there were."}}

var functions = []model.Function{
	functionPublish: {
		Name: "publish", Right: model.RightConfigure, Description: "Sends a message to the subscribers of a topic.",
		Parameters: []model.Field{
			{Name: "topic", Type: model.TypeString, Description: "The topic."},
			{Name: "payload", Type: model.TypeString, Optional: true, Description: "The text; empty by default."},
			{Name: "retain", Type: model.TypeBool, Optional: true, Description: "Whether later subscribers get it too."},
		},
	},
	functionForget: {
		Name: "forget", Right: model.RightConfigure, Idempotent: true,
		Description: "Removes the devices that have not published since the broker started.",
		Parameters:  []model.Field{{Name: "topic", Type: model.TypeString, Optional: true, Description: "Remove this topic and all below it instead, even if they have published."}},
	},
	functionListSessions: {
		Name: "list_sessions", Right: model.RightConfigure, Idempotent: true, Description: "Lists the sessions with the longest queues, up to 1000.",
		Parameters: []model.Field{{Name: "client", Type: model.TypeString, Optional: true, Description: "Only client IDs that contain this text."}},
		Results:    append([]model.Field{{Name: "sessions", Type: model.TypeTable, Description: "One row for each."}}, countResult...),
	},
	functionEndSession: {
		Name: "end_session", Right: model.RightConfigure, Description: "Disconnects a client, and discards its subscriptions and queued messages.",
		Parameters: []model.Field{
			{Name: "client", Type: model.TypeString, Description: "The client ID."},
			{Name: "owner", Type: model.TypeString, Optional: true, Description: "The ID of its token, as list_sessions shows it; needed if several sessions have that client ID."},
		},
	},
	functionClearRetained: {
		Name: "clear_retained", Right: model.RightConfigure, Description: "Removes retained messages. Subscribers are not notified.",
		Parameters: []model.Field{{Name: "filter", Type: model.TypeString, Description: "A topic filter, like hall/#."}},
		Results:    countResult,
	},
}

// Call runs one of the functions.
func (d *device) Call(ctx context.Context, function int, arguments []model.Argument, _ devices.Publisher) ([]model.Argument, error) {
	b, err := d.running(ctx)
	if err != nil {
		return nil, err
	}
	text := func(name string) string { return devices.Argument(arguments, name).Text() }
	switch function {
	case functionForget:
		if topic := text("topic"); topic != "" {
			defer b.gateway.LearnLocks(b.server.Retained())
			return nil, b.gateway.ForgetTopic(topic)
		}
		return nil, b.gateway.Forget()
	case functionListSessions:
		return b.listSessions(ctx, text("client"))
	case functionEndSession:
		return nil, b.endSession(ctx, text("client"), text("owner"))
	case functionClearRetained:
		return b.clearRetained(ctx, text("filter"))
	}

	if _, _, err := b.place(text("topic")); err != nil {
		return nil, err
	}
	b.gateway.Sending(text("topic"), []byte(text("payload")))
	err = b.server.Publish(ctx, sessions.Message{Topic: text("topic"), Payload: []byte(text("payload")), QoS: 1, Retain: devices.Argument(arguments, "retain").Bool()})
	if err == nil {
		command.Unverifiable(ctx, "no variable shows the effect of a message")
	}
	return nil, err
}

var sessionColumns = []model.Column{
	{Name: "client", Type: model.TypeString}, {Name: "owner", Type: model.TypeString}, {Name: "connected", Type: model.TypeBool},
	{Name: "persistent", Type: model.TypeBool}, {Name: "subscriptions", Type: model.TypeInt64}, {Name: "queued", Type: model.TypeInt64},
	{Name: "left", Type: model.TypeTime}, {Name: "expires", Type: model.TypeTime},
}

// ownerOf names a session's credential: a token without its user, whom the caller may not see.
func ownerOf(key sessions.Key) string { return key.Owner[strings.LastIndexByte(key.Owner, '/')+1:] }

func (b *broker) listSessions(ctx context.Context, part string) ([]model.Argument, error) {
	var all []sessions.Info
	err := b.server.Edit(ctx, func(state *sessions.State) {
		for s := range state.All() {
			if strings.Contains(s.Key.ClientID, part) {
				all = append(all, s.Info())
			}
		}
	})
	slices.SortFunc(all, func(a, b sessions.Info) int { return cmp.Or(b.Queued-a.Queued, cmp.Compare(a.ClientID, b.ClientID)) })

	table := &model.Table{Columns: sessionColumns}
	for _, s := range all[:min(len(all), maxListed)] {
		table.Rows = append(table.Rows, []model.Value{
			model.String(fmt.Sprintf("%.128s", s.ClientID)), model.String(ownerOf(s.Key)), model.Bool(s.Connected), model.Bool(s.Persistent),
			model.Int64(int64(s.Subscriptions)), model.Int64(int64(s.Queued)), instant(s.Left), instant(s.Expires),
		})
	}
	return []model.Argument{{Name: "sessions", Value: model.TableValue(table)}, {Name: "count", Value: model.Int64(int64(len(all)))}}, err
}

func instant(t time.Time) model.Value {
	if t.IsZero() {
		return model.Value{}
	}
	return model.Instant(model.TimeOf(t))
}

func (b *broker) endSession(ctx context.Context, client, owner string) error {
	var found []*sessions.Session
	err := b.server.Edit(ctx, func(state *sessions.State) {
		for s := range state.All() {
			if s.Key.ClientID == client && (owner == "" || owner == ownerOf(s.Key)) {
				found = append(found, s)
			}
		}
		if len(found) == 1 {
			found[0].End("a user called end_session")
		}
	})
	switch len(found) {
	case 0:
		return model.Errorf(model.KindInvalid, "client %.64q has no such session; call list_sessions", client)
	case 1:
		return err
	}
	return model.Errorf(model.KindInvalid, "client %.64q has %d sessions; give the owner that list_sessions shows", client, len(found))
}

func (b *broker) clearRetained(ctx context.Context, filter string) ([]model.Argument, error) {
	if !packet.ValidFilter(filter) {
		return nil, model.Errorf(model.KindInvalid, "%.64q is not a topic filter: + must be a whole level, and # the whole last one", filter)
	}
	var count int
	err := b.server.Edit(ctx, func(state *sessions.State) { count = state.ClearRetained(filter) })
	return []model.Argument{{Name: "count", Value: model.Int64(int64(count))}}, err
}
