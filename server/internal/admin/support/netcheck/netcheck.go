// Package netcheck runs the network tests of a technician: ping, traceroute, a DNS lookup and a port
// test. It does not decide which hosts may be tested.
package netcheck

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"syscall"
	"time"
)

const (
	replyTimeout   = time.Second
	connectTimeout = 5 * time.Second
	lookupTimeout  = 10 * time.Second
)

// Step is one ping, hop, record or connection.
type Step struct {
	Address string // empty if nothing answered
	Took    time.Duration
	Outcome string
}

// Result is the outcome of a test. A host that does not answer is a result, and no error.
type Result struct {
	OK      bool
	Summary string
	Steps   []Step
}

// Lookup resolves a name as the drivers do, or finds the names of an address.
func Lookup(ctx context.Context, host string) Result {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	lookup, began := net.DefaultResolver.LookupHost, time.Now()
	if _, err := netip.ParseAddr(host); err == nil {
		lookup = net.DefaultResolver.LookupAddr
	}
	found, err := lookup(ctx, host)
	if err != nil {
		return Result{Summary: err.Error()}
	}

	r := Result{OK: true, Summary: host + " resolves"}
	for _, answer := range found {
		r.Steps = append(r.Steps, Step{answer, time.Since(began), "found"})
	}
	return r
}

// resolve prefers IPv4, which more equipment has.
func resolve(ctx context.Context, host string) (netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	all, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return netip.Addr{}, err
	}
	for _, address := range all {
		if address.Unmap().Is4() {
			return address.Unmap(), nil
		}
	}
	return all[0], nil
}

// Port opens a TCP connection, and closes it without sending anything.
func Port(ctx context.Context, host string, port uint16) Result {
	target := net.JoinHostPort(host, strconv.Itoa(int(port)))
	began := time.Now()
	conn, err := (&net.Dialer{Timeout: connectTimeout}).DialContext(ctx, "tcp", target)
	step := Step{Took: time.Since(began)}

	var failure net.Error
	switch {
	case err == nil:
		step.Address = conn.RemoteAddr().String()
		step.Outcome = "open"
		_ = conn.Close() // nothing was sent
	case errors.Is(err, syscall.ECONNREFUSED):
		step.Outcome = "closed"
	case errors.As(err, &failure) && failure.Timeout():
		step.Outcome = "silent: it is down, or a firewall drops the connection"
	default:
		step.Outcome = "unreachable: " + err.Error()
	}
	return Result{OK: err == nil, Summary: fmt.Sprintf("%s is %s", target, step.Outcome), Steps: []Step{step}}
}
