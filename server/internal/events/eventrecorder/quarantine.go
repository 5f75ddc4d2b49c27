package eventrecorder

import (
	"context"
	"strconv"

	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/router"
	"banyan/store/eventlog"
)

// Functions for quarantined events. An event that arrives over a link but cannot be decoded is
// stored as a placeholder event with the original bytes.
const (
	FunctionQuarantine = "quarantine"
	FunctionRetry      = "retry_quarantined"
	FunctionDrop       = "drop_quarantined"
)

// eventSettled records that a quarantined event was retried or dropped. Its field quarantined holds
// that event's key.
const eventSettled = "quarantine_settled"

const maxQuarantined = 1000 // maximum listed at once

var quarantineFunctions = []model.Function{
	{
		Name: FunctionQuarantine, Right: model.RightAdminister, Local: true, Idempotent: true, Description: "Lists the events from other nodes that cannot be decoded here, newest first.",
		Results: []model.Field{{Name: "events", Type: model.TypeTable, Description: "The newest 1000 quarantined events."}},
	},
	{
		Name: FunctionRetry, Right: model.RightAdminister, Local: true, Idempotent: true, Description: "Decodes a quarantined event again, for example after upgrading this node, and stores the result.",
		Parameters: quarantineKeyParameter, Results: []model.Field{{Name: "position", Type: model.TypeString, Description: "The event's new position among this node's events."}},
	},
	{
		Name: FunctionDrop, Right: model.RightAdminister, Local: true, Idempotent: true, Description: "Removes an event from quarantine without decoding it. Its bytes stay in the log until retention deletes them.",
		Parameters: quarantineKeyParameter,
	},
}

var quarantineKeyParameter = []model.Field{{Name: "key", Type: model.TypeInt64, Description: "The event's key, as listed by quarantine."}}

var quarantineTable = []model.Column{
	{Name: "key", Type: model.TypeInt64}, {Name: "came", Type: model.TypeTime}, {Name: "node", Type: model.TypeString}, {Name: "position", Type: model.TypeString},
	{Name: "bytes", Type: model.TypeInt64}, {Name: "problem", Type: model.TypeString},
}

// InQuarantine returns the newest quarantined events that were neither retried nor dropped.
func (e *Log) InQuarantine(ctx context.Context) ([]model.KeptEvent, error) {
	settled := map[int64]bool{}
	page, err := e.Kept.Read(ctx, eventlog.Query{Newest: true, Least: model.SeverityWarning, Limit: maxQuarantined, Wanted: func(k *model.KeptEvent) bool {
		if k.Name == eventSettled && k.Origin == e.node && len(k.Fields) > 0 {
			settled[k.Fields[0].Value.Int64()] = true // newer than the event that it settles, so it is read first
		}
		return k.Name == proto.EventQuarantined && !settled[int64(k.Key)]
	}})
	if err != nil {
		return nil, err
	}
	return page.Events, nil
}

// quarantine implements the function quarantine.
func (e *Log) quarantine(ctx context.Context) ([]model.Argument, error) {
	found, err := e.InQuarantine(ctx)
	if err != nil {
		return nil, err
	}
	table := &model.Table{Columns: quarantineTable}
	for i := range found {
		k := &found[i]
		table.Rows = append(table.Rows, []model.Value{
			model.Int64(int64(k.Key)), model.Instant(k.Key.Time()), model.String(k.Origin.String()), model.String(k.Position.String()), model.Int64(int64(len(k.Raw))),
			model.String(k.Message),
		})
	}
	return []model.Argument{{Name: "events", Value: model.TableValue(table)}}, nil
}

// Retry decodes a quarantined event again. The result is stored as an event of this node, because
// the placeholder already has the original number.
func (e *Log) Retry(ctx context.Context, at model.ContextID, key model.EventKey, by access.Principal) ([]model.Argument, error) {
	placeholder, err := e.quarantinedAt(ctx, key)
	if err != nil {
		return nil, err
	}
	decoded, err := proto.ReadQuarantined(&placeholder.Event)
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "event %d still cannot be decoded: %w", key, err)
	}
	if len(decoded.Fields) < model.MaxEventFields {
		decoded.Fields = append(decoded.Fields, model.Argument{Name: "quarantined_as", Value: model.String(placeholder.Origin.String() + " " + placeholder.Position.String())})
	}
	if !e.ownsContext(placeholder.Origin, decoded.Context) {
		decoded.Context = model.ContextID{}
	}
	for i := range decoded.Fields { // the event's mount is no longer known, so references cannot be translated
		decoded.Fields[i].Value = router.Unreferred(decoded.Fields[i].Value)
	}
	first, err := e.settle(ctx, at, key, by, "retried", decoded.Event)
	return []model.Argument{{Name: "position", Value: model.String(first.String())}}, err
}

// ownsContext reports whether a context belongs, or belonged, to the event's origin node. A node must
// not create events for another node's contexts.
func (e *Log) ownsContext(origin model.NodeID, id model.ContextID) bool {
	paths := e.tree.ByID(id)
	for _, path := range paths {
		if c, exists := e.tree.Lookup(path); !exists || len(c.Route) == 0 || c.Route[len(c.Route)-1].Node != origin {
			return false
		}
	}
	return len(paths) > 0 || id.Node == origin && id.Node != e.node
}

// drop takes an event out of quarantine.
func (e *Log) drop(ctx context.Context, at model.ContextID, key model.EventKey, by access.Principal) error {
	if _, err := e.quarantinedAt(ctx, key); err != nil {
		return err
	}
	_, err := e.settle(ctx, at, key, by, "dropped")
	return err
}

// settle records that a quarantined event was retried or dropped, in one write with the decoded
// event, if any.
func (e *Log) settle(ctx context.Context, at model.ContextID, key model.EventKey, by access.Principal, what string, decoded ...model.Event) (model.Position, error) {
	settled := model.Event{
		Time: model.TimeOf(e.Now()), Context: at, Name: eventSettled, Severity: model.SeverityWarning, Source: by.Chain.String(),
		Message: "an event in quarantine was " + what + " by " + by.Chain.String(),
		Fields:  []model.Argument{{Name: "quarantined", Value: model.Int64(int64(key))}},
	}
	return e.write(ctx, eventlog.Recording{Events: append(decoded, settled)})
}

func (e *Log) quarantinedAt(ctx context.Context, key model.EventKey) (*model.KeptEvent, error) {
	found, err := e.InQuarantine(ctx)
	if err != nil {
		return nil, err
	}
	for i := range found {
		if found[i].Key == key {
			return &found[i], nil
		}
	}
	return nil, &model.Error{Kind: model.KindNotFound, Detail: "no event " + strconv.FormatInt(int64(key), 10) + " is in quarantine", Remedy: "`banyan quarantine` lists the quarantined events"}
}
