package netcheck

import (
	"context"
	"fmt"
	"net/netip"
)

const (
	maxHops = 30
	// maxSilentHops in a row end a trace, since a firewall usually drops all that follow.
	maxSilentHops = 5
	// firstPort is where traceroute's probes go by convention, since nothing listens there.
	firstPort = 33434
)

// The outcomes of a hop.
const (
	hopRouter      = "router"
	hopReached     = "reached"
	hopUnreachable = "reports that the host is unreachable"
	hopSilent      = "no reply"
)

// Trace lists the routers on the way to a host. It sends UDP probes, which needs no privilege.
func Trace(ctx context.Context, host string) (Result, error) {
	to, err := resolve(ctx, host)
	if err != nil {
		return Result{Summary: err.Error()}, nil
	}

	r := Result{Summary: fmt.Sprintf("%s was not reached; a firewall may drop the probes", to)}
	for hop, silent := 1, 0; hop <= maxHops && silent < maxSilentHops && ctx.Err() == nil; hop++ {
		step, err := probe(netip.AddrPortFrom(to, uint16(firstPort+hop)), hop)
		if err != nil {
			return Result{}, err
		}
		r.Steps = append(r.Steps, step)

		switch step.Outcome {
		case hopRouter:
			silent = 0
		case hopSilent:
			silent++
		case hopReached:
			r.OK = true
			r.Summary = fmt.Sprintf("%s was reached at hop %d", to, hop)
			return r, nil
		default:
			r.Summary = fmt.Sprintf("%s is unreachable from hop %d", to, hop)
			return r, nil
		}
	}
	return r, ctx.Err()
}
