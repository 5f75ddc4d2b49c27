package bacnet

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/netip"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// persistentState is what a device remembers across restarts. It is stored as the mark of its events.
// If it is lost, the device must be searched for again, a gap in history stays unfilled, and the values
// that the node has set are no longer watched.
type persistentState struct {
	Instance uint32 `json:"instance"`
	Target   string `json:"target"` // the settings under which it was found at Place

	Place     storedAddress `json:"place,omitzero"`
	Identity  string        `json:"identity,omitempty"`
	Recipient storedAddress `json:"recipient,omitzero"` // what the node has added to the device's recipient lists
	Locks     string        `json:"locks,omitempty"`    // listing.otherLocks, which protects them while this device is away

	Clock clock `json:"clock,omitzero"`
	Gap   gap   `json:"gap,omitzero"`

	Sets *setValues `json:"sets,omitempty"`
}

// storedAddress is a client.Address as it is stored.
type storedAddress struct {
	IP      netip.AddrPort `json:"ip"`
	Network uint16         `json:"network,omitempty"`
	MAC     string         `json:"mac,omitempty"` // hexadecimal
}

func storedAddressOf(a client.Address) storedAddress {
	return storedAddress{a.IP, a.Network, hex.EncodeToString([]byte(a.MAC))}
}

func (p storedAddress) address() client.Address {
	mac, _ := hex.DecodeString(p.MAC) // nothing answers at a damaged one
	return client.Address{IP: p.IP, Station: wire.Station{Network: p.Network, MAC: string(mac)}}
}

// unsavedHistory is how much of its history a node can lose in a crash.
const unsavedHistory = 10 * time.Second

// restore loads the timed overrides, the persistent state and the children of earlier runs, once.
func (d *device) restore(ctx context.Context, out publisher) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.restored {
		return nil
	}
	if err := d.overrides.load(ctx, out.Publisher); err != nil {
		return model.Errorf(model.KindCorrupt, "the timed overrides cannot be loaded: %v", err)
	}

	if err := d.driver.known.load(ctx, d.driver.Locks); err != nil {
		return err
	}

	mark, _ := out.Mark(ctx) // a node may store no events
	if json.Unmarshal(mark, &d.state) != nil || d.state.Instance != d.instance {
		d.state = persistentState{Instance: d.instance}
	}
	d.journal.saved = d.state
	d.driver.locks.Store(d, d.state.Locks)
	if target := fmt.Sprintf("%s %d %x %t", d.address, d.station.Network, d.station.MAC, d.follow); target != d.state.Target {
		d.state.Target = target
		d.state.Place = storedAddress{}
		d.state.Identity = ""
	}

	if last := devices.Newest(out.Publisher, variableName); last != 0 {
		d.lastPoll = last.Std().Add(-unsavedHistory)
	}
	d.restoreChildren(devices.StoredChildren(out.Publisher))
	d.restored = true
	d.wake(jobSets)
	return nil
}
