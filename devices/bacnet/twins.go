package bacnet

import (
	"net/netip"
	"slices"
	"time"

	"banyan/devices"
)

const (
	noteTwins = "twins"
	maxTwins  = 16
)

// twins are the other addresses at which the device's instance was announced while the device itself
// went on answering. They belong to other controllers, even if those have the same identity. The
// device's mu guards it.
type twins struct {
	known  []netip.AddrPort
	loaded bool

	suspect netip.AddrPort // it may also be the device's new address
	heard   time.Time
}

// noteAnnouncement takes the address of an I-Am with the device's instance.
func (d *device) noteAnnouncement(from netip.AddrPort) {
	d.locked(func() {
		isElsewhere := d.session != nil && d.session.IP.Addr() != from.Addr()
		if isElsewhere && from != d.twins.suspect {
			d.twins.suspect = from
			d.twins.heard = time.Now()
		}
	})
}

// confirmTwin is called when the device has answered a poll at its address.
func (d *device) confirmTwin(out publisher, s *session, began time.Time) {
	d.locked(func() {
		t := &d.twins
		if !t.suspect.IsValid() || !began.After(t.heard) {
			return
		}
		if t.suspect.Addr() != s.IP.Addr() && !slices.Contains(t.known, t.suspect) {
			t.known = append(t.known[max(0, len(t.known)+1-maxTwins):], t.suspect)
			devices.WriteNote(out.Publisher, noteTwins, t.known)
		}
		t.suspect = netip.AddrPort{}
	})
}

func (d *device) restoreTwins(out publisher) {
	d.locked(func() {
		if !d.twins.loaded {
			devices.ReadNote(out.Publisher, noteTwins, &d.twins.known)
			d.twins.loaded = true
		}
	})
}

func (d *device) isTwin(address netip.AddrPort) (is bool) {
	d.locked(func() { is = slices.Contains(d.twins.known, address) })
	return is
}
