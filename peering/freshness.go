package peering

import (
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/tree"
)

// HopFreshness describes how fresh a mount is at the node that mounted it.
type HopFreshness struct {
	Path     model.Path // applies at and below this path
	From, To tree.Hop   // the provider, and the node that mounted it
	State    State      // state of the feed between From and To
	Since    model.Time // when State began; all times here are by To's clock
	AsOf     model.Time // when the mounted data was last confirmed
	Lag      time.Duration
	Skew     time.Duration // how far the clock of From is ahead of the clock of To
	Lanes    []LaneLag     // only lanes that are behind
	Interval time.Duration // minimum time between samples; 0 live, negative never
}

// LaneLag is how long announced data in a lane has been outstanding.
type LaneLag struct {
	Kind   linkv1.LaneKind
	Behind time.Duration
}

// States that only a hop can have.
const (
	StateCatching State = "catching-up" // connected again, but still fetching what was missed during the outage
	StateUnknown  State = "unknown"     // not reported yet
)

// advances reports whether the hop's AsOf advances with the clock between reports.
func (h *HopFreshness) advances() bool { return h.State == StateUp }

// maxReportedHops limits the hops that one provider may report, over all tiers behind it.
const maxReportedHops = 5_000

// remoteHops holds a provider's report on the hops behind it. It is safe for concurrent use.
type remoteHops struct {
	mu         sync.Mutex
	hops       []HopFreshness // paths are in this node's tree
	reportedAt model.Time     // time of the report, by the provider's clock
	clock      model.Time     // the provider's clock at its newest heartbeat
}

// set stores a provider's report. Entries about this node's own links are dropped: this node knows
// better, and a disconnected provider could otherwise be shown as up.
func (b *remoteHops) set(mount model.Path, self model.NodeID, wire *linkv1.Freshness) error {
	if len(wire.GetHops()) > maxReportedHops {
		return model.Errorf(model.KindExhausted, "the provider reports more than %d hops behind it", maxReportedHops)
	}
	hops := make([]HopFreshness, 0, len(wire.GetHops()))
	for _, w := range wire.GetHops() {
		h, err := readHop(mount, w)
		if err != nil {
			return err
		}
		if h.To.Node != self {
			hops = append(hops, h)
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.hops = hops
	b.reportedAt = model.Time(wire.GetClock())
	b.clock = model.Time(wire.GetClock())
	return nil
}

// beat records the provider's clock from a heartbeat.
func (b *remoteHops) beat(clock model.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.clock = clock
}

// forget drops the report, after the export was withdrawn.
func (b *remoteHops) forget() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.hops = nil
}

// current returns the hops as of the provider's newest heartbeat. A hop that is up keeps the age it
// had when it was reported.
func (b *remoteHops) current(wanted func(model.Path) bool) (hops []HopFreshness) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, h := range b.hops {
		if !wanted(h.Path) {
			continue
		}
		if h.advances() {
			h.AsOf += b.clock - b.reportedAt
		}
		hops = append(hops, h)
	}
	return hops
}

// Freshness returns the freshness of the mounts whose path wanted accepts, for this node's own hops
// and those behind them.
func (h *Hub) Freshness(wanted func(model.Path) bool) (hops []HopFreshness) {
	for _, r := range h.all() {
		hops = append(hops, r.link.freshness(wanted)...)
	}
	slices.SortStableFunc(hops, func(a, b HopFreshness) int { return a.Path.Compare(b.Path) })
	return hops
}

func (l *link) freshness(wanted func(model.Path) bool) (hops []HopFreshness) {
	if l.cfg.Role != pki.RoleConsumer {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refresh(l.hub.now())
	for _, f := range l.feeds {
		mount, s := f.mount.Mirror.cfg.Mount, &f.status
		if wanted(mount) {
			hop := HopFreshness{
				Path: mount, From: tree.Hop{Node: l.cfg.Peer, Name: l.status.PeerName}, To: l.hub.cfg.Self, State: s.State, Since: s.Since, AsOf: s.AsOf,
				Lag: s.Lag, Skew: s.Skew, Lanes: s.Lanes, Interval: s.Interval,
			}
			if hop.From.Name == "" {
				hop.From.Name = l.cfg.Name
			}
			if hop.State == StateUp && s.Stale {
				hop.State = StateCatching
			}
			hops = append(hops, hop)
		}
		hops = append(hops, f.mount.Mirror.remoteHops.current(wanted)...)
	}
	return hops
}

// FreshnessOf returns the freshness of a path: one hop per node of its route, nearest first, and
// the time when all hops were last confirmed. asOf is 0 while any hop is unreported, as after a
// restart, because that hop may have been down. Times are converted to this node's clock as far as
// the skews are known.
func (h *Hub) FreshnessOf(path model.Path, route tree.Route) (hops []HopFreshness, asOf model.Time) {
	known := h.Freshness(func(p model.Path) bool { return p.Contains(path) })
	to := h.cfg.Self
	offset := time.Duration(0)
	allReported := true
	for _, from := range route {
		hop := HopFreshness{Path: path, From: from, To: to, State: StateUnknown}
		for i := range known {
			if known[i].From.Node == from.Node && known[i].To.Node == to.Node {
				hop = known[i] // the deepest matching mount wins
			}
		}
		hop.From.Name, hop.To.Name = from.Name, to.Name
		for _, t := range []*model.Time{&hop.Since, &hop.AsOf} {
			if *t != 0 {
				*t -= model.Time(offset)
			}
		}
		allReported = allReported && hop.AsOf != 0
		if asOf == 0 || hop.AsOf < asOf {
			asOf = hop.AsOf
		}
		hops = append(hops, hop)
		to, offset = from, offset+hop.Skew
	}
	if !allReported {
		return hops, 0
	}
	return hops, asOf
}

func readHop(mount model.Path, w *linkv1.HopFreshness) (HopFreshness, error) {
	below, err := model.ParsePath(w.GetPath())
	if err != nil {
		return HopFreshness{}, err
	}
	path, err := mount.Join(below)
	if err != nil {
		return HopFreshness{}, err
	}
	ends, err := readRoute(&linkv1.Route{Hops: []*linkv1.Hop{w.GetFrom(), w.GetTo()}})
	if err != nil {
		return HopFreshness{}, err
	}
	h := HopFreshness{
		Path: path, From: ends[0], To: ends[1], State: State(cleanWord(w.GetState())), Since: model.Time(w.GetSince()), AsOf: model.Time(w.GetAsOf()),
		Lag: time.Duration(w.GetLagNanoseconds()), Skew: time.Duration(w.GetSkewNanoseconds()), Interval: time.Duration(w.GetIntervalNanoseconds()),
	}
	if len(w.GetLanes()) > maxLanes {
		return HopFreshness{}, model.Errorf(model.KindExhausted, "the provider reports %d lanes for one hop", len(w.GetLanes()))
	}
	for _, lane := range w.GetLanes() {
		h.Lanes = append(h.Lanes, LaneLag{lane.GetKind(), time.Duration(lane.GetBehindNanoseconds())})
	}
	return h, nil
}

const maxLanes = 16

// cleanWord sanitizes a short word from a peer for display.
func cleanWord(word string) string {
	return cleanText(word[:min(len(word), 32)])
}

func hopFrame(h *HopFreshness, path model.Path) *linkv1.HopFreshness {
	w := &linkv1.HopFreshness{
		Path: path.String(), From: &linkv1.Hop{Node: h.From.Node[:], Name: h.From.Name}, To: &linkv1.Hop{Node: h.To.Node[:], Name: h.To.Name},
		State: string(h.State), Since: int64(h.Since), AsOf: int64(h.AsOf), LagNanoseconds: int64(h.Lag), SkewNanoseconds: int64(h.Skew),
		IntervalNanoseconds: int64(h.Interval),
	}
	for _, lane := range h.Lanes {
		w.Lanes = append(w.Lanes, &linkv1.LaneLag{Kind: lane.Kind, BehindNanoseconds: int64(lane.Behind)})
	}
	return w
}

// interval returns the default time between samples, which applies where no other rule does.
func (c *Consumer) interval() time.Duration {
	for _, r := range c.wanted {
		if r.Pattern.String() == "/**" {
			return r.Pace.Interval
		}
	}
	return 0
}
