package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"
)

type searchQuery struct {
	EventQuery
	Saved   string `query:"saved" maxLength:"64" example:"night" doc:"The name of a saved search below /searches. Other parameters override its filters."`
	From    string `query:"from" maxLength:"64" example:"2026-01-02T03:04:05Z" doc:"Committed at or after this time."`
	Until   string `query:"until" maxLength:"64" doc:"Committed before it."`
	Newest  bool   `query:"newest" doc:"Return the newest first, instead of the oldest."`
	After   string `query:"after" maxLength:"256" doc:"The cursor of the page before, with all other parameters as they were."`
	Limit   int32  `query:"limit" minimum:"0" maximum:"1000" doc:"The maximum number of events; 0 means 100."`
	Timeout string `query:"timeout" maxLength:"32" example:"5s" doc:"Partial results are returned after this time. Default 5s, maximum 60s."`
}

// MissingNode is a node that did not answer a search.
type MissingNode struct {
	ID     string `json:"id" doc:"The ID of the node."`
	Name   string `json:"name" example:"berlin" doc:"The node's name."`
	Path   string `json:"path" example:"/sites/berlin" doc:"Its mount point in this node's tree."`
	Reason string `json:"reason" example:"down" doc:"down (not connected), timeout (no complete answer in time), refused, version (too old to support searches), or damaged (it answered, but has lost event files or was restored)."`
	Known  string `json:"known,omitempty" format:"date-time" doc:"The commit time of its newest event that is available from other nodes. Absent if there is none."`
}

func missingOf(nodes []*apiv1.MissingNode) []MissingNode {
	out := make([]MissingNode, len(nodes))
	for i, m := range nodes {
		out[i] = MissingNode{m.GetId(), m.GetName(), m.GetPath(), m.GetReason(), m.GetKnown()}
	}
	return out
}

// EventGap is a time from which events are missing, or may be.
type EventGap struct {
	Node     string `json:"node" example:"berlin" doc:"The node's name."`
	Path     string `json:"path" example:"/sites/berlin/devices/syslog" doc:"The receiver, or else where the node's contexts are."`
	Receiver bool   `json:"receiver,omitempty" doc:"Only what was sent to the device at path is concerned."`
	From     string `json:"from,omitempty" format:"date-time" doc:"Its start. Absent for the beginning of the log."`
	Until    string `json:"until" format:"date-time" doc:"Its end."`
	Reason   string `json:"reason" example:"restart" doc:"files (missing or damaged), restore, restart, crash, failover, not-listening (the receiver could not listen; until is the present time while that lasts), clock (its events may be misdated), or late (a rule could not count late events)."`
}

func eventGapsOf(gaps []*apiv1.EventGap) (out []EventGap) {
	for _, g := range gaps {
		out = append(out, EventGap{g.GetNode(), g.GetPath(), g.GetReceiver(), g.GetFrom(), g.GetUntil(), g.GetReason()})
	}
	return out
}

// SearchPage is a page of search results.
type SearchPage struct {
	Events      []Event       `json:"events" nullable:"false" doc:"In the order that was asked for."`
	Cursor      string        `json:"cursor,omitempty" doc:"There may be more events, even if this page is not full: pass this as the parameter after."`
	Missing     []MissingNode `json:"missing" nullable:"false" doc:"Nodes that did not answer, or have lost events. Their events that are replicated to other nodes were searched."`
	MoreMissing int64         `json:"more_missing,omitempty" doc:"How many nodes are missing besides those that are named."`
	Gaps        []EventGap    `json:"gaps,omitempty" nullable:"false" doc:"The times from which events are missing, or may be: the newest 100."`
	Damaged     int64         `json:"damaged,omitempty" doc:"The number of events omitted because they are corrupt on this node's disk."`
}

type searchAnswer struct{ Body SearchPage }

// addSearch registers the operation that searches events on all nodes.
func (h *Handler) addSearch() {
	register(h, operation{
		id: "searchEvents", tag: "events", method: http.MethodGet, path: "/search", summary: "Search events on all nodes",
		description: "Returns events of this node and all nodes below it, in commit order. Every node searches its own, and those that do not answer are listed.",
		problems:    []problemCase{badRequest, notFound},
	}, func(ctx context.Context, in *searchQuery) (*searchAnswer, error) {
		page, err := h.cfg.Core.Search(ctx, &apiv1.SearchRequest{
			Filter: in.filter(),
			From:   in.From, Until: in.Until, Newest: in.Newest, Limit: uint32(max(in.Limit, 0)), After: in.After, Log: in.Log, Timeout: in.Timeout, Saved: in.Saved,
		})
		if err != nil {
			return nil, err
		}
		out := SearchPage{Events: []Event{}, Cursor: page.GetCursor(), Missing: missingOf(page.GetMissing()), MoreMissing: int64(page.GetMoreMissing()), Damaged: int64(page.GetDamaged())}
		out.Gaps = eventGapsOf(page.GetGaps())
		for _, e := range page.GetEvents() {
			out.Events = append(out.Events, eventOf(e))
		}
		return &searchAnswer{out}, nil
	})
}
