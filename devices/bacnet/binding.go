package bacnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/backoff"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// searchBackoff spaces the Who-Is broadcasts for a device that does not answer.
var searchBackoff = backoff.Policy{First: 2 * time.Second, Max: 2 * time.Minute}

// binding is the state of the search for a device's address, which BACnet calls binding.
type binding struct {
	socket  *client.Socket
	unwatch func()

	blocked        atomic.Int32 // how many commands wait in takeUrgently
	announced      atomic.Bool  // an I-Am has come since the last search
	failedSearches int          // how many have failed in a row
	searchDue      time.Time
	searchErr      error // of the last search
}

func (b *binding) release() {
	if b.socket != nil {
		b.unwatch()
		b.socket.Release()
		b.socket = nil
	}
}

// connect returns the session, and finds the device if there is none.
func (d *device) connect(ctx context.Context, out publisher) (*session, error) {
	if err := d.takeUrgently(ctx, d.connecting); err != nil {
		return nil, err
	}
	defer d.connecting.Free()
	if s := d.currentSession(); s != nil {
		return s, nil
	}
	if err := d.restore(ctx, out); err != nil {
		return nil, err
	}
	d.restoreTwins(out)

	configured, err := resolve(ctx, d.address)
	if err != nil {
		return nil, err
	}
	if err := d.openSocket(ctx, configured); err != nil {
		return nil, err
	}

	s, err := d.locate(ctx, client.Address{IP: configured, Station: d.station})
	if err != nil {
		return nil, err
	}
	d.binding.failedSearches, d.binding.searchDue = 0, time.Time{}
	d.binding.announced.Store(false)
	d.beginSession(s)
	return s, nil
}

// takeUrgently takes a lock that is held across requests. While a command waits for the lock, the
// device's other requests go first in the network's queue, so that the holder finishes sooner.
func (d *device) takeUrgently(ctx context.Context, lock client.Lock) error {
	if client.ClassOf(ctx) == client.Commanding && len(lock) > 0 {
		d.binding.blocked.Add(1)
		defer d.binding.blocked.Add(-1)
	}
	return lock.Take(ctx)
}

func (d *device) openSocket(ctx context.Context, configured netip.AddrPort) error {
	near := configured
	if bbmd, _ := resolve(ctx, d.bbmd); !near.IsValid() { // the search reports an error
		near = netip.AddrPortFrom(bbmd.Addr(), near.Port())
	}
	socket, err := d.driver.pool.Acquire(d.listen, near) // anew, because a port that was taken may be free now
	if err != nil {
		return devices.NetworkError("opening the node's BACnet port", err)
	}

	d.binding.release()
	d.binding.socket = socket
	d.binding.unwatch = socket.Watch(d.instance, d.enqueue)
	d.driver.claims.Store(d, claim{d.instance, configured})
	return nil
}

// locate tries the last known address, the configured one, and Who-Is.
func (d *device) locate(ctx context.Context, configured client.Address) (*session, error) {
	var last client.Address
	d.locked(func() { last = d.state.Place.address() })

	var failures []string
	attempt := func(s *session, err error) *session {
		if err != nil && !slices.Contains(failures, err.Error()) {
			failures = append(failures, err.Error())
		}
		return s
	}
	var s *session
	if last.IP.IsValid() {
		s = attempt(d.tryAddress(ctx, last, configured.IP))
	}

	// A router need not be a device itself, so its silence must not hold up the search.
	untried := configured.IP.IsValid() && configured != last
	if s == nil && untried && d.responds(ctx, configured, d.requestTimeout()/9) {
		s = attempt(d.tryAddress(ctx, configured, configured.IP))
		untried = false
	}
	if s == nil {
		s = attempt(d.searchIfDue(ctx, configured.IP))
	}

	if s == nil && untried && last.IP != configured.IP {
		if d.responds(ctx, configured, d.requestTimeout()) {
			s = attempt(d.tryAddress(ctx, configured, configured.IP))
		} else {
			failures = slices.Insert(failures, 0, fmt.Sprintf("%s: %v", configured, client.ErrSilent))
		}
	}
	if s == nil {
		return nil, model.Errorf(model.KindUnavailable, "%s", strings.Join(failures, "; "))
	}
	return s, nil
}

// responds reports whether an address is worth trying. The time limit includes the wait for other
// devices that use the same router.
func (d *device) responds(ctx context.Context, address client.Address, limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	conn := d.connTo(address)
	conn.Probing = true
	return address.Network != 0 || !client.IsAny(conn.Ping(ctx), client.ErrSilent, context.DeadlineExceeded)
}

func (d *device) connTo(address client.Address) client.Conn {
	return client.Conn{Socket: d.binding.socket, Address: address, Device: wire.Device.Instance(d.instance), Timeout: d.requestTimeout, Rate: d.rate, Blocked: &d.binding.blocked}
}

// searchIfDue searches unless the backoff is still running, in which case it returns the last search's
// error. An I-Am from the device ends the backoff.
func (d *device) searchIfDue(ctx context.Context, configured netip.AddrPort) (s *session, err error) {
	b := &d.binding
	announced := b.announced.Swap(true) // so that the answers to this search prompt no poll
	defer b.announced.Store(false)
	if !announced && time.Now().Before(b.searchDue) {
		return nil, b.searchErr
	}

	s, b.searchErr = d.search(ctx, configured)
	b.failedSearches++
	b.searchDue = time.Now().Add(searchBackoff.Exact(b.failedSearches))
	return s, b.searchErr
}

func (d *device) search(ctx context.Context, configured netip.AddrPort) (*session, error) {
	bbmd, unresolved := resolve(ctx, d.bbmd)
	q := client.Search{Instance: d.instance, Port: configured.Port(), BBMD: bbmd, Wait: d.requestTimeout() / 3}
	if configured.IsValid() {
		q.Hosts = []netip.Addr{configured.Addr()}
	}
	found, err := d.binding.socket.Find(ctx, q)

	if slices.ContainsFunc(found, func(a client.Announced) bool { return a.IP == configured }) {
		found = slices.DeleteFunc(found, func(a client.Announced) bool { return a.IP != configured })
	}
	switch local := d.binding.socket.Local(); {
	case len(found) == 1:
		return d.tryAddress(ctx, found[0].Address, configured)
	case len(found) > 1:
		return nil, fmt.Errorf("%d devices have instance %d, among them %s and %s", len(found), d.instance, found[0].Address, found[1].Address)
	case err != nil || unresolved != nil:
		return nil, cmp.Or(unresolved, err)
	case local.Port() != q.Port && !bbmd.IsValid():
		return nil, fmt.Errorf("no answer to Who-Is for instance %d (the node does not listen on port %d, so it hears no broadcasts)", d.instance, q.Port)
	}
	return nil, fmt.Errorf("no answer to Who-Is for instance %d", d.instance)
}

// tryAddress starts a session at an address. Instances are often duplicated by mistake, so anywhere
// but at the configured address the device must also have the identity that was seen before.
func (d *device) tryAddress(ctx context.Context, address client.Address, configured netip.AddrPort) (*session, error) {
	var known persistentState
	d.locked(func() { known = d.state })
	home := configured
	if !home.IsValid() {
		home = cmp.Or(known.Place.IP, address.IP)
	}

	moved := address.IP != home
	elsewhere := fmt.Errorf("a device with instance %d is at %s: if it is the right one, set address to it", d.instance, address.IP)
	isAnother := d.driver.isClaimed(claim{d.instance, address.IP}) || d.isTwin(address.IP)
	if moved && (!d.follow || isAnother) {
		return nil, elsewhere
	}

	conn := d.connTo(address)
	s, err := handshake(ctx, conn, d.encoding)
	if errors.Is(err, client.ErrWrongDevice) {
		if other, ok := instanceAt(ctx, conn); ok {
			err = fmt.Errorf("the device there has instance %d", other)
		}
	}

	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", address, err)
	case moved && s.nameplate.identity() != known.Identity:
		return nil, elsewhere
	}
	return s, nil
}

// instanceAt asks whichever device is at an address for its instance.
func instanceAt(ctx context.Context, conn client.Conn) (uint32, bool) {
	ref := client.Ref{Object: wire.Device.Instance(wire.AnyInstance), Property: wire.ObjectIdentifier}
	id, ok := conn.Get(ctx, ref).Value.At(0).Object()
	return id.Instance(), ok && id.Type() == wire.Device && id != ref.Object
}

// stayRegistered renews the registration with the BBMD, through which broadcast notifications come.
func (d *device) stayRegistered(ctx context.Context, s *session) {
	bbmd, err := resolve(ctx, d.bbmd)
	if bbmd.IsValid() {
		err = s.Socket.Register(ctx, bbmd, d.requestTimeout(), client.RegistrationLife/3)
	}
	d.warn("broadcasts", err)
}
