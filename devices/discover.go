package devices

import (
	"context"
	"net/netip"
	"time"
)

// Discoverer is a driver that can probe an address for a device of its kind.
type Discoverer interface {
	Driver

	// Discover probes an address, and returns false if nothing answers or the answer is from
	// something else. It sends few packets, returns when ctx ends, and may run concurrently for
	// many addresses. Hints are an optional subset of the kind's settings that apply to all
	// addresses, such as an SNMP community. They can be secret, so errors and logs must not include
	// them. An error means that the probe could not be made, for example because a hint is invalid.
	Discover(ctx context.Context, at netip.Addr, hints Settings) (Found, bool, error)
}

// Surveyor is a driver that searches all addresses at once, because its protocol uses broadcasts, and
// one address can have many devices.
type Surveyor interface {
	Identified

	// Survey is like Discoverer.Discover, and waits timeout for answers. If ctx ends, or with an error
	// that says why the result is incomplete, it still returns what it has found.
	Survey(ctx context.Context, addresses []netip.Addr, hints Settings, timeout time.Duration) ([]Sighting, error)
}

// Identified is a driver whose devices are known by something other than their address.
type Identified interface {
	Driver

	// IdentitySetting returns the name of the setting that says which equipment a device is.
	IdentitySetting() string
}

// Found describes a discovered device, with what is needed to create it.
type Found struct {
	Kind        string   // the driver's kind
	Profile     string   // the profile that fits best; empty for none
	Name        string   // the name it reports, or its address; becomes the label
	Description string   // a one-line description
	Settings    Settings // its address and detected settings, without the hints
}
