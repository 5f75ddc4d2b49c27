package snmp

import (
	"cmp"
	"context"
	"net/netip"
	"time"

	"banyan/devices"
	"banyan/model"
)

var (
	_ devices.Paced     = (*device)(nil)
	_ devices.Addressed = (*device)(nil)
)

// Paces marks the device as one whose timeout limits the time between answers.
func (*device) Paces() {}

// Address returns the agent's address. For a host name it is known once a poll has resolved it.
func (d *device) Address() netip.Addr {
	if peer := d.session.peer.Load(); peer != nil {
		return *peer
	}
	return netip.Addr{}
}

func (s *session) notePeer(address netip.Addr) { s.peer.Store(new(address.Unmap().WithZone(""))) }

// actualInterval returns the update of the variable actual_interval at the end of a poll.
func (d *device) actualInterval(ctx context.Context, at model.Time) devices.Update {
	return devices.Update{Variable: variableInterval, Value: model.Duration(cmp.Or(devices.PaceOf(ctx).Interval(), d.interval)), Source: at}
}

// measureLatency asks a device that has never answered for one object, with the whole timeout. A
// larger request would be abandoned early for a smaller one, before a very slow device could answer.
func (s *session) measureLatency(ctx context.Context) error {
	if s.measured || devices.PaceOf(ctx) == nil {
		return nil
	}
	err := s.get(ctx, []oid{oidUptime + ".0"}, make([]reading, 1))
	if s.measured = err == nil; s.measured {
		if err := s.acquire(ctx); err != nil {
			return err
		}
		s.waitInFull = false // a timeout for a single object says nothing about request sizes
		s.release()
	}
	return err
}

// latency is a device's last two response times.
type latency [2]time.Duration

func (l *latency) add(took time.Duration) { l[0], l[1] = took, l[0] }

// typical returns the shorter of the two, because the longer may include a retransmission.
func (l *latency) typical() time.Duration { return min(l[0], cmp.Or(l[1], l[0])) }
