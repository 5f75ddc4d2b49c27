package bacnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/internal/text/charset"
	"banyan/model"
)

// surveyConcurrency is how many addresses are asked at once.
const surveyConcurrency = 64

// survey is one run of discovery.
type survey struct {
	client.Search
	socket *client.Socket
}

// Survey finds the devices at some addresses, and those behind the routers there.
func (dr *Driver) Survey(ctx context.Context, addresses []netip.Addr, hints devices.Settings, timeout time.Duration) ([]devices.Sighting, error) {
	e, err := endpointsOf(hints)
	hosts := slices.DeleteFunc(slices.Clone(addresses), netip.Addr.Is6)
	if err != nil || len(hosts) == 0 {
		return nil, err
	}
	slices.SortFunc(hosts, netip.Addr.Compare)

	s := survey{Search: client.Search{Instance: wire.AnyInstance, Hosts: hosts, Port: e.address.Port, Wait: timeout}}
	if instance := hints["instance"]; !instance.IsNone() {
		s.Instance = uint32(instance.Int64())
	}
	if s.BBMD, err = resolve(ctx, e.bbmd); err != nil {
		return nil, err
	}
	var near netip.Addr // none of the hosts, which may include the node itself
	if hosts[0].IsLoopback() && hosts[len(hosts)-1].IsLoopback() {
		near = hosts[0]
	}
	if s.socket, err = dr.pool.Acquire(e.listen, netip.AddrPortFrom(near, s.Port)); err != nil {
		return nil, devices.NetworkError("opening the node's BACnet port", err)
	}
	defer s.socket.Release()

	found, failure := s.find(ctx)
	sightings := make([]devices.Sighting, len(found))
	forEachParallel(found, func(i int, a client.Announced) { sightings[i] = s.identify(ctx, a, found) })
	return sightings, failure
}

func forEachParallel[T any](items []T, do func(int, T)) {
	var group errgroup.Group
	group.SetLimit(surveyConcurrency)
	for i, item := range items {
		group.Go(func() error {
			do(i, item)
			return nil
		})
	}
	_ = group.Wait() // none fails
}

// maxRounds limits how often Who-Is is repeated while it finds more devices. Routers drop I-Am when many
// come at once.
const maxRounds = 4

func (s *survey) find(ctx context.Context) (found []client.Announced, failure error) {
	var direct []client.Announced
	var asking sync.WaitGroup
	asking.Go(func() { direct = s.askEach(ctx) })

	q := s.Search
	for range maxRounds {
		before := len(found)
		more, err := s.socket.Find(ctx, q)
		failure = cmp.Or(failure, err)
		found = union(found, more)

		q.Hosts = slices.DeleteFunc(slices.Clone(q.Hosts), func(host netip.Addr) bool {
			return !slices.ContainsFunc(found, func(a client.Announced) bool { return a.IP.Addr() == host })
		})
		if len(found) == before || len(q.Hosts) == 0 {
			break
		}
	}
	asking.Wait()
	if len(found) >= client.MaxAnnounced {
		failure = errors.Join(failure, fmt.Errorf("only the first %d devices that answered are listed", client.MaxAnnounced))
	}

	var outside []client.Announced
	found = slices.DeleteFunc(union(found, direct), func(a client.Announced) bool {
		_, inside := slices.BinarySearchFunc(s.Hosts, a.IP.Addr(), netip.Addr.Compare)
		if !inside {
			outside = append(outside, a)
		}
		return !inside
	})
	if len(outside) > 0 && s.BBMD.IsValid() {
		failure = errors.Join(failure, fmt.Errorf("devices outside of the subnet have answered too (%d), such as at %s", len(outside), outside[0].IP))
	}
	return found, failure
}

func union(a, b []client.Announced) []client.Announced {
	return slices.Compact(slices.SortedFunc(slices.Values(append(a, b...)), client.Announced.Compare))
}

// askEach asks each host directly. That finds the devices whose I-Am does not reach the node, because
// they broadcast it on another subnet or port.
func (s *survey) askEach(ctx context.Context) []client.Announced {
	hosts := s.Hosts
	if s.socket.Local().Port() == s.Port {
		hosts = slices.DeleteFunc(slices.Clone(hosts), s.socket.Neighbours())
	}

	found := make([]client.Announced, len(hosts))
	forEachParallel(hosts, func(i int, host netip.Addr) {
		a := client.Announced{Address: client.Address{IP: netip.AddrPortFrom(host, s.Port)}}
		instance, ok := instanceAt(ctx, s.conn(a))
		a.Instance = instance
		if ok && (instance == s.Instance || s.Instance == wire.AnyInstance) {
			found[i] = a
		}
	})
	return slices.DeleteFunc(found, func(a client.Announced) bool { return !a.IP.IsValid() })
}

func (s *survey) conn(a client.Announced) client.Conn {
	timeout := func() time.Duration { return s.Wait }
	return client.Conn{Socket: s.socket, Address: a.Address, Device: wire.Device.Instance(a.Instance), Timeout: timeout, Rate: defaultRate}
}

func (s *survey) identify(ctx context.Context, a client.Announced, all []client.Announced) devices.Sighting {
	conn := s.conn(a)
	var texts [3]string
	for i, ref := range client.Refs(conn.Device, wire.ObjectName, wire.VendorName, wire.ModelName) {
		texts[i] = textOf(conn.Get(ctx, ref).Value.At(0), charset.UTF8)
	}

	description := fmt.Sprintf("instance %d", a.Instance)
	settings := devices.Settings{"address": model.String(a.IP.String()), "instance": model.Int64(int64(a.Instance))}
	if slices.ContainsFunc(all, func(other client.Announced) bool { return other.Instance == a.Instance && other != a }) {
		description += " (duplicate)"
	}
	description += strings.TrimPrefix(a.Address.String(), a.IP.String())
	if product := strings.TrimSpace(texts[1] + " " + texts[2]); product != "" {
		description += ": " + product
	}

	found := devices.Found{Kind: Kind, Name: cmp.Or(texts[0], conn.Device.String()), Description: description, Settings: settings}
	return devices.Sighting{At: a.IP.Addr(), Found: found}
}
