package tunnels

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/net/tunnel"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/serving/catalog/inventory"
	"banyan/tree"
)

const (
	connectTimeout = 5 * time.Second
	lookupTimeout  = 3 * time.Second
	recheckEvery   = 3 * time.Second // it walks the tree
)

// target is where a session leads, at the site. Each name is resolved once for the session, and
// connections are made only to the addresses that were checked.
type target struct {
	*Service
	session *session
	host    string    // as the device had it when the session began
	checked time.Time // by the session's watcher

	names sync.Map // of host names to []netip.Addr
	used  sync.Map // its keys are the addresses that were connected to
}

// hostOf returns a device's host, or "" if it has no single one.
func (s *Service) hostOf(device *tree.Context) string {
	return inventory.NewReader(s.Tree, s.Router.Decider(), access.Principal{}, subjects.IsDevice).Host(device)
}

func (t *target) resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	if host == "" {
		return nil, nil
	}
	if known, there := t.names.Load(host); there {
		return known.([]netip.Addr), nil
	}
	ctx, stop := context.WithTimeout(ctx, lookupTimeout)
	defer stop()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if unknown := (*net.DNSError)(nil); err != nil && (!errors.As(err, &unknown) || !unknown.IsNotFound) {
		return nil, model.Errorf(model.KindUnavailable, "%s cannot check the address, because its DNS server does not answer", t.Name)
	}
	for i := range found {
		found[i] = found[i].Unmap()
	}
	t.names.Store(host, found)
	return found, nil
}

// addresses returns the device's addresses that may be reached now, or an error if there is none.
func (t *target) addresses(ctx context.Context) (allowed []netip.AddrPort, err error) {
	who := t.session.who()
	device, g, err := t.authorize(who, t.session.path, t.session.device)
	switch {
	case err != nil:
		return nil, err
	case t.host == "":
		return nil, invalid.Input("", "the device has no single network address")
	case t.hostOf(&device) != t.host:
		return nil, model.Errorf(model.KindDenied, "the device's address has changed")
	}

	own, err := t.resolve(ctx, t.host)
	if err != nil {
		return nil, err
	}
	restricted, err := t.restricted(ctx, who)
	if err != nil {
		return nil, err
	}
	err = model.Errorf(model.KindUnavailable, "%s cannot resolve the device's name", t.Name)
	for _, at := range own {
		to := netip.AddrPortFrom(at, t.session.port)
		problem, listable := restricted.problemOf(to, g.list)
		switch {
		case problem == "":
			allowed = append(allowed, to)
		case listable:
			err = t.refusal(g.export, problem, fmt.Sprintf("%s '...,%s'", tunnel.SettingAllow, to))
		default:
			err = model.Errorf(model.KindDenied, "denied by %s: %s", t.Name, problem)
		}
	}
	if len(allowed) == 0 {
		return nil, err
	}
	return allowed, nil
}

// recheck fails if an address that the session has used may no longer be reached.
func (t *target) recheck(ctx context.Context) error {
	if time.Since(t.checked) < recheckEvery {
		return nil
	}
	t.checked = time.Now()

	allowed, err := t.addresses(ctx)
	for to := range t.used.Range {
		if err == nil && !slices.Contains(allowed, to.(netip.AddrPort)) {
			err = model.Errorf(model.KindDenied, "%s may no longer be reached", to)
		}
	}
	return err
}

// dial connects to the first allowed address that answers.
func (t *target) dial(ctx context.Context) (tunnel.Conn, error) {
	allowed, err := t.addresses(ctx)
	for _, to := range allowed {
		var conn *net.TCPConn
		conn, err = (&net.Dialer{Timeout: connectTimeout}).DialTCP(ctx, "tcp", netip.AddrPort{}, to)
		if err == nil {
			t.used.Store(to, true)
			return conn, nil
		}
	}
	return nil, err
}

// restricted finds the addresses that a caller must not reach by way of a listed subnet.
func (t *target) restricted(ctx context.Context, who access.Principal) (*restrictedAddresses, error) {
	restricted, err := ownHost()
	if err != nil {
		return nil, model.Errorf(model.KindUnsupported, "%s cannot tell its own listeners, and so opens no tunnel: %w", t.Name, err)
	}
	for _, member := range t.Members() {
		host, port, _ := net.SplitHostPort(member) // the cluster has checked it
		found, err := t.resolve(ctx, host)
		if err != nil {
			return nil, err
		}
		number, _ := net.LookupPort("tcp", port) // likewise
		restricted.own = append(restricted.own, found...)
		restricted.ports = append(restricted.ports, uint16(number))
	}

	var hidden []tree.Context
	decider := t.Router.Decider()
	t.Tree.Walk(model.Root, nil, func(c *tree.Context) bool {
		if controller.Own(c) && subjects.IsDevice(c.Schema) && !controller.Sees(decider, who, c) {
			hidden = append(hidden, *c)
		}
		return true
	})
	for i := range hidden {
		found, err := t.resolve(ctx, t.hostOf(&hidden[i]))
		if err != nil {
			return nil, err
		}
		restricted.hidden = append(restricted.hidden, found...)
	}
	return restricted, nil
}
