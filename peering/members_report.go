package peering

import (
	"context"
	"slices"
	"strings"

	"banyan/proto/linkv1"
)

// Uptake reports how a peer that dials this node has adopted the addresses that this node announces.
type Uptake struct {
	Software string // the peer's version
	// Reports is false if the peer has sent none of the following fields.
	Reports bool
	Follows bool     // it accepts announced addresses
	Known   []string // the announced addresses that it would dial after a restart
	Checked bool     // it has just tried them
	Reached []string // those at which this node answered
}

func uptakeOf(report *linkv1.InspectResponse) Uptake {
	learned := report.GetLearned()
	addresses := func(list string) []string {
		return memberAddresses(list, []string{"localhost:1"}) // they are this node's, so local ones count
	}
	return Uptake{
		Software: report.GetSoftware(), Reports: learned != nil, Follows: learned.GetFollows(),
		Known: addresses(learned.GetKnown()), Checked: learned.GetChecked(), Reached: addresses(learned.GetReached()),
	}
}

// knownAddresses returns the announced addresses that this link would dial after a restart. The
// peer is told of no others: they may be private to this node's network.
func (l *link) knownAddresses() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.offered), func(address string) bool {
		return !slices.Contains(l.stored, address) && !slices.Contains(l.cfg.Addresses, address)
	})
}

func (l *link) ownUptake() *linkv1.LearnedAddresses {
	return &linkv1.LearnedAddresses{Follows: l.cfg.FollowMembers, Known: strings.Join(l.knownAddresses(), ",")}
}

// checkAddresses tries the known addresses, through the link's proxy. It reports only where the peer
// itself answers, so that the peer learns nothing about other hosts.
func (l *link) checkAddresses(ctx context.Context, learned *linkv1.LearnedAddresses) {
	ctx, cancel := context.WithTimeout(ctx, 2*probeTimeout)
	defer cancel()

	var reached []string
	for _, r := range l.hub.probe(ctx, l.plan(l.knownAddresses()), l.pkiConfig()) {
		if r.answers() {
			reached = append(reached, r.Address)
		}
	}
	learned.Checked = true
	learned.Reached = strings.Join(reached, ",")
}

// receiveUptake passes the report of a peer that dials this node to HubConfig.Reported.
func (l *link) receiveUptake(ctx context.Context, report *linkv1.InspectResponse) {
	if !l.cfg.Dials && l.hub.cfg.Reported != nil {
		l.hub.cfg.Reported(ctx, l.cfg.Name, uptakeOf(report))
	}
}

// AskUptake announces this node's addresses to a connected provider again, and returns its answer.
// With check, the provider first tries them, which takes up to ten seconds. It reports false if the
// provider has not answered, and for a consumer, which cannot be asked.
func (h *Hub) AskUptake(ctx context.Context, name string, check bool) (Uptake, bool) {
	h.mu.Lock()
	r := h.links[name]
	h.mu.Unlock()
	if r == nil {
		return Uptake{}, false
	}
	r.link.mu.Lock()
	sc := r.link.shared
	r.link.mu.Unlock()
	if sc == nil {
		return Uptake{}, false
	}

	limit := inspectTimeout
	if check {
		limit += 2 * probeTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	report, err := sc.exchangeReports(ctx, true, check)
	return uptakeOf(report), err == nil
}

// exchangeReports sends this node's report to the provider and returns the provider's. With
// announce, it first repeats the exchange of epochs, which carries the addresses.
func (sc *sharedConn) exchangeReports(ctx context.Context, announce, check bool) (*linkv1.InspectResponse, error) {
	l := sc.link
	l.reportMu.Lock() // so that an older report cannot be stored after a newer one
	defer l.reportMu.Unlock()
	if announce {
		if _, err := l.requestEpoch(ctx, sc.client); err != nil {
			return nil, err
		}
	}

	report, err := sc.client.Inspect(ctx, &linkv1.InspectRequest{Consumer: l.ownReport(), CheckAddresses: check})
	if err != nil {
		return nil, err
	}
	l.receiveUptake(ctx, l.sanitizeReport(report, l.hub.clock()).InspectResponse)
	l.noteSoftware(report.GetSoftware())
	return report, nil
}
