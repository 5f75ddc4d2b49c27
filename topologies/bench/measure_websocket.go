package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"banyan/peering"
	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"

	"golang.org/x/sync/errgroup"
)

// Targets and sizes of P19.
const (
	minWebSocketRate  = 0.5 // times that of a direct link, as is the next
	maxWebSocketBytes = 1.15
	webSocketRounds   = 3
	// trafficWarmUp lets the first polls and the transfer of the tree pass.
	trafficWarmUp = time.Minute
)

// byTransport is one figure of a direct link, and the same of a link over a WebSocket.
type byTransport struct{ direct, webSocket float64 }

func (b byTransport) ratio() float64 { return b.webSocket / b.direct }

type webSocketResult struct {
	siteLoad
	variables int
	rates     []byTransport // updates a second, in each round
	bytes     byTransport   // in the window
}

// measureWebSocket measures P1's rate and P16's traffic over both transports.
func measureWebSocket(ctx context.Context, o *options) (*webSocketResult, error) {
	if _, err := findNginx(); err != nil {
		return nil, err
	}
	load, err := siteLoadOf(o)
	if err != nil {
		return nil, err
	}
	r := &webSocketResult{siteLoad: load, variables: o.variables}

	// The transports take turns, since each needs the whole machine.
	for range webSocketRounds {
		var round byTransport
		if round.direct, err = rateOver(ctx, o, peering.TransportDirect); err != nil {
			return nil, err
		}
		if round.webSocket, err = rateOver(ctx, o, peering.TransportWebSocket); err != nil {
			return nil, err
		}
		r.rates = append(r.rates, round)
	}
	return r, r.measureTraffic(ctx)
}

// rateOver returns P1's rate over one hop.
func rateOver(ctx context.Context, o *options, transport string) (rate float64, err error) {
	fmt.Fprintf(os.Stderr, "measuring the rate of the transport %s ...\n", transport)
	err = withPair(ctx, transport, o.profile, func(c *chain) error {
		if err := c.link(ctx, o.variables, loadGroup); err != nil {
			return err
		}
		best, err := c.highest(ctx, o.lasts, 1e6)
		rate = best.rate
		return err
	})
	return rate, err
}

// measureTraffic has two probes poll the same agents at the same time, so that they see the same values.
func (r *webSocketResult) measureTraffic(ctx context.Context) error {
	fmt.Fprintf(os.Stderr, "measuring the traffic of both transports for %s ...\n", trafficWarmUp+r.Duration)
	site, err := refsite.Start(refsite.Config{Switches: r.switches})
	if err != nil {
		return err
	}
	defer site.Close()

	both, ctx := errgroup.WithContext(ctx)
	for transport, bytes := range map[string]*float64{peering.TransportDirect: &r.bytes.direct, peering.TransportWebSocket: &r.bytes.webSocket} {
		both.Go(func() error {
			return withPair(ctx, transport, "", func(c *chain) (err error) {
				*bytes, err = r.trafficOf(ctx, c, site)
				return err
			})
		})
	}
	return both.Wait()
}

// trafficOf links a pair through a relay, and returns the bytes that pass it in the window.
func (r *webSocketResult) trafficOf(ctx context.Context, c *chain, site *refsite.Site) (float64, error) {
	wire, err := startRelay(ctx, c.centre().invitesTo)
	if err != nil {
		return 0, err
	}
	defer wire.stop()
	c.centre().invitesTo = wire.address

	if err := c.join(ctx); err != nil {
		return 0, err
	}
	if err := c.edge().poll(ctx, site, r.every); err != nil {
		return 0, err
	}
	if err := pause(ctx, max(trafficWarmUp, 2*r.every)); err != nil {
		return 0, err
	}

	before := wire.bytes.Load()
	if err := pause(ctx, r.Duration); err != nil {
		return 0, err
	}
	passed := wire.bytes.Load() - before
	return float64(passed), c.centre().awaitPorts(ctx, r.switches, 3*r.every)
}

// withPair starts an edge, and a centre whose invitations lead to a transport. do links and measures
// them. withPair fails if their link has another transport in the end.
func withPair(ctx context.Context, transport, profile string, do func(*chain) error) error {
	if profile != "" {
		profile = filepath.Join(profile, transport)
		if err := os.MkdirAll(profile, 0o700); err != nil {
			return err
		}
	}

	return inDirectory(func(dir string) error {
		c := &chain{profile: profile}
		defer c.stop()
		for _, name := range []string{"edge", "centre"} {
			n, err := startNode(ctx, dir, name, profile, "-http", "127.0.0.1:0")
			if err != nil {
				return err
			}
			c.nodes = append(c.nodes, n)
		}

		centre := c.centre()
		centre.invitesTo = centre.addresses.Links
		if transport == peering.TransportWebSocket {
			address, err := freeAddress()
			if err != nil {
				return err
			}
			nginx, err := startNginx(dir, address, centre.addresses.HTTP)
			if err != nil {
				return err
			}
			defer nginx.stop()
			centre.invitesTo = address
		}

		if err := do(c); err != nil {
			return fmt.Errorf("%s: %w", transport, err)
		}
		return c.checkTransport(ctx, transport)
	})
}

func (c *chain) checkTransport(ctx context.Context, want string) error {
	answer, err := c.centre().trees.Get(ctx, &apiv1.GetRequest{Address: "/links/" + c.edge().name + ":transport"})
	if err != nil {
		return err
	}
	if got := answer.GetValue().GetStringValue(); got != want {
		return fmt.Errorf("the link's transport is %q, and not %s", got, want)
	}
	return nil
}

func (r *webSocketResult) report() {
	var ratios []float64
	for i, round := range r.rates {
		fmt.Printf("P19 round %d, %d variables, every update seen: %.0f/s over a WebSocket through nginx, %.0f/s directly, %.2f times\n",
			i+1, r.variables, round.webSocket, round.direct, round.ratio())
		ratios = append(ratios, round.ratio())
	}
	rate := median(ratios)
	fmt.Printf("P19 rate, the median of the rounds: %.2f times a direct link (target: at least %.2f): %s\n",
		rate, minWebSocketRate, verdictOf(rate >= minWebSocketRate))

	fmt.Printf("P19 %d switches polled every %s, in GB a day from a window of %s: %.3f over a WebSocket through nginx, %.3f directly\n",
		r.switches, r.every, r.Duration, r.daily(r.bytes.webSocket), r.daily(r.bytes.direct))
	fmt.Printf("P19 traffic: %.3f times a direct link (target: at most %.2f): %s\n",
		r.bytes.ratio(), maxWebSocketBytes, r.verdict(r.bytes.ratio() <= maxWebSocketBytes))
}
