package dialing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"

	"banyan/model"
	"banyan/peering"
)

// reason returns a short description of a connection error.
func reason(err error) string {
	var known *model.Error
	var number syscall.Errno
	var name *net.DNSError
	switch {
	case errors.As(err, &known):
		return strings.TrimPrefix(known.Error(), ": ")
	case errors.As(err, &name) && name.IsNotFound:
		return "no such host " + name.Name
	case errors.As(err, &name) && !name.IsTimeout && strings.Contains(name.Err, "misbehaving"):
		return "the name " + name.Name + " cannot be resolved: the name server reports a failure"
	case errors.As(err, &name):
		return "the name " + name.Name + " cannot be resolved: the name server does not answer"
	case isTimeout(err):
		return "connection timed out"
	case errors.As(err, &number):
		return number.Error()
	}
	return err.Error()
}

// textless keeps a cause in an error's chain without adding to its text.
type textless struct{ error }

func (textless) Error() string   { return "" }
func (w textless) Unwrap() error { return w.error }

// resolveError explains why the name of an address, or of its proxy, has no IP address.
func resolveError(p *proxy, err error) error {
	remedy := "check that this machine's name server works and is reachable (/etc/resolv.conf), or use an IP address"
	if name := (*net.DNSError)(nil); !errors.As(err, &name) || name.IsNotFound {
		remedy = "correct the name, or add it to this machine's DNS"
	}
	if p != nil {
		return proxyError(p, "cannot be reached: "+reason(err), remedy)
	}
	return &model.Error{Kind: model.KindUnavailable, Detail: reason(err), Remedy: remedy}
}

// connectError explains why an IP address has not accepted a connection.
func connectError(p *proxy, to netip.AddrPort, err error) error {
	failed := &model.Error{Kind: model.KindUnavailable, Detail: reason(err), Err: textless{err}}
	switch {
	case p != nil:
		failed = proxyError(p, "cannot be reached: "+reason(err), "check that the proxy is running, and its address")
	case isTimeout(err):
		failed.Remedy = fmt.Sprintf("a firewall drops the traffic, or no machine has that address: allow TCP port %d to the other node; %s", to.Port(), proxyHint())
	case errors.Is(err, syscall.ECONNREFUSED):
		failed.Remedy = "nothing listens at the port: check that the other node is running, and that its listeners.links or listeners.api has this port; " + proxyHint()
	default:
		failed.Remedy = "check this machine's network, and the address; " + proxyHint()
	}
	return failed
}

func isTimeout(err error) bool {
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) {
		return true
	}
	var timeout interface{ Timeout() bool }
	return errors.As(err, &timeout) && timeout.Timeout()
}

// failures collects the most informative error of each address.
type failures struct {
	order     []string
	byAddress map[string]error
}

func (f *failures) add(address string, err error) {
	if f.byAddress == nil {
		f.byAddress = map[string]error{}
	}
	before, seen := f.byAddress[address]
	if !seen {
		f.order = append(f.order, address)
	}
	if errors.Is(before, syscall.ECONNREFUSED) || seen && errors.Is(err, syscall.ENETUNREACH) {
		return // an IP address that is reachable says more than one that is not
	}
	f.byAddress[address] = err
}

// err combines the errors of all addresses, apart from those that have answered elsewhere.
func (f *failures) err(answered []peering.Endpoint) error {
	e := &model.Error{Kind: model.KindUnavailable}
	var parts []string
	for _, address := range f.order {
		if slices.ContainsFunc(answered, func(e peering.Endpoint) bool { return e.Address == address }) {
			continue
		}
		err := f.byAddress[address]
		var known *model.Error
		if errors.As(err, &known) && known.Remedy != "" {
			bare := *known
			bare.Remedy = ""
			e.Remedy, err = cmp.Or(e.Remedy, known.Remedy), &bare // that of the preferred address
		}
		parts = append(parts, "dialling "+address+": "+reason(err))
	}
	if len(parts) == 0 {
		return peering.ErrAllTried
	}
	e.Detail = strings.Join(parts, "; ")
	return e
}
