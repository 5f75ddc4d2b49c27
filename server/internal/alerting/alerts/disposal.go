package alerts

import (
	"slices"
	"time"

	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
)

// maxUnseenEnd limits how long closed alerts are retained for a consumer that is disconnected.
const maxUnseenEnd = 24 * time.Hour

// dispose removes the closed records that this node no longer needs. It retains those whose end a
// higher tier may not have seen yet.
func (e *engine) dispose(closed []*instance) {
	for _, d := range e.definitions {
		d.retained = 0
	}
	if len(closed) == 0 {
		return
	}

	hasConsumer, away := e.consumers()
	var recovered []*instance
	for _, in := range closed {
		in.def.retained++
		switch {
		case away && e.within(in.Record.ClosedAt, maxUnseenEnd):
		case hasConsumer && in.Record.TellsOfRecovery(e.now):
			recovered = append(recovered, in)
		default:
			e.discard(in)
		}
	}

	for _, in := range lifecycle.Surplus(recovered, func(in *instance) *lifecycle.Record { return in.Record }, e.now) {
		e.discard(in)
	}
}

// discard deletes the record of an instance, and the instance too unless it is bound.
func (e *engine) discard(in *instance) {
	in.Record = nil
	in.def.retained--
	delete(e.records, in.context())
	e.markDirty(in)
	if !in.bound {
		delete(in.def.instances, in.key)
	}
}

// consumers reports whether the node has a link to a consumer, and whether one is down or has only
// just come up.
func (e *engine) consumers() (exist, anyAway bool) {
	for _, link := range controller.DirectlyBelow(e.Tree, controller.LinksPath) {
		state := e.latest(link.Path, "state").Value.Text()
		if link.SettingNamed("role").Text() != "provider" || state == "invited" {
			continue
		}

		exist = true
		justUp := state != "disabled" && e.within(e.latest(link.Path, "since").Value.Time(), time.Minute)
		anyAway = anyAway || justUp || slices.Contains(builtin.LinkDownStates, state)
	}
	return exist, anyAway
}
