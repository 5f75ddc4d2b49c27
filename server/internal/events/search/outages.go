package search

import (
	"cmp"
	"slices"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/events/eventrecorder"
)

// maxGaps limits the gaps in an answer. The newest are kept.
const maxGaps = 100

// Gap is an outage that concerns a search, with its place in this tree.
type Gap struct {
	eventrecorder.Outage
	name string     // of the node
	path model.Path // of the receiver, or of the node's contexts
}

// ownOutages returns the outages of this node in the time that is searched.
func (s *Query) ownOutages() []eventrecorder.Outage {
	all := slices.DeleteFunc(s.Log.Outages(), func(o eventrecorder.Outage) bool { return !o.Overlaps(s.From, s.Until) })
	for _, loss := range s.Log.Kept.LossesOf(&s.Search) {
		from, until := loss.Span()
		all = append(all, eventrecorder.Outage{Node: s.Node.ID, From: from, Until: until, Reason: eventrecorder.ReasonFiles})
	}
	return all
}

// OwnGaps returns the gaps of this node alone. It needs only Node, Log, Below, Shows and the bounds.
func (s *Query) OwnGaps() []Gap {
	return s.gaps(nil, []MissingNode{{Hop: s.self(), path: model.Root}}, model.EventPlace{})
}

// gaps returns the outages that concern the caller, newest first: those of the logs of missing nodes,
// and those of visible receivers within the page, which ends at through unless that is zero.
func (s *Query) gaps(mounts []*Mount, missing []MissingNode, through model.EventPlace) (gaps []Gap) {
	all := s.ownOutages()
	for _, m := range mounts {
		all = append(all, m.outages...)
	}
	from, until := s.After.Committed, through.Committed
	if s.Newest {
		from, until = until, from
	}

	seen := map[eventrecorder.Outage]bool{} // a node can be mounted twice
	for _, o := range all {
		if seen[o] || !o.Overlaps(s.From, s.Until) && o.Reason != eventrecorder.ReasonFiles {
			continue
		}
		seen[o] = true
		if o.Device.IsZero() {
			if i := slices.IndexFunc(missing, func(m MissingNode) bool { return m.Node == o.Node }); i >= 0 {
				gaps = append(gaps, Gap{o, missing[i].Name, missing[i].path})
			}
		} else if g, visible := s.gapOfDevice(o); visible && o.Overlaps(from, until) {
			gaps = append(gaps, g)
		}
	}
	slices.SortStableFunc(gaps, func(a, b Gap) int { return cmp.Compare(b.Until, a.Until) })
	return gaps[:min(len(gaps), maxGaps)]
}

func (s *Query) gapOfDevice(o eventrecorder.Outage) (_ Gap, visible bool) {
	for _, path := range s.Node.Tree.ByID(o.Device) {
		c, exists := s.Node.Tree.Lookup(path)
		ofItsNode := o.Reason == eventrecorder.ReasonClock && path.Parent().Contains(s.Below)
		if !exists || !s.Below.Contains(path) && !ofItsNode || !s.Shows(&c) {
			continue
		}
		owner := s.self()
		if len(c.Route) > 0 {
			owner = c.Route[len(c.Route)-1]
		}
		return Gap{o, owner.Name, path}, true
	}
	return Gap{}, false
}

// noteOutages keeps what the peer reports of the nodes and devices for which it may speak.
func (m *Mount) noteOutages(wire []*linkv1.EventGap) {
	for _, g := range wire[:min(len(wire), maxGaps, 4*maxGaps-len(m.outages))] {
		o := eventrecorder.Outage{From: model.Time(g.GetFrom()), Until: model.Time(g.GetUntil()), Reason: g.GetReason()}
		var err error
		o.Node, err = proto.ToNodeID(g.GetNode())
		speaks := m.Owns(o.Node)
		if err == nil && g.GetDevice() != nil {
			o.Device, err = proto.ToContextID(g.GetDevice())
			speaks = m.ownerOf(o.Device) == o.Node
		}
		if !slices.Contains(eventrecorder.Reasons, o.Reason) {
			o.Reason = "unknown"
		}
		if err == nil && speaks {
			m.outages = append(m.outages, o)
		}
	}
}

// LinkGaps converts gaps for a consumer.
func LinkGaps(gaps []Gap) (wire []*linkv1.EventGap) {
	for i := range gaps {
		g := &gaps[i]
		one := &linkv1.EventGap{Node: g.Node[:], From: int64(g.From), Until: int64(g.Until), Reason: g.Reason}
		if !g.Device.IsZero() {
			one.Device = proto.FromContextID(g.Device)
		}
		wire = append(wire, one)
	}
	return wire
}

// GapMessages converts gaps for the API.
func GapMessages(gaps []Gap) (out []*apiv1.EventGap) {
	for i := range gaps {
		g := &gaps[i]
		out = append(out, &apiv1.EventGap{
			Node: g.name, Path: g.path.String(), Receiver: g.IsOfReceiver(), From: g.From.String(), Until: g.Until.String(), Reason: g.Reason,
		})
	}
	return out
}
