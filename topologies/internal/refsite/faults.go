package refsite

import (
	"fmt"
	"slices"
	"time"
)

// Fault is something that can go wrong with a generated device. It lasts until it is repaired.
type Fault string

// The faults. Kind.Faults tells which of them a device can have, and Fault.Part what they affect.
const (
	Dead   Fault = "dead"   // It does not respond, its links are down, and devices behind it are unreachable.
	Reboot Fault = "reboot" // Uptime and counters restart. There is nothing to repair.

	PortDown      Fault = "port-down"
	PortFlapping  Fault = "port-flapping"  // down for 7 s in every 23
	PortSaturated Fault = "port-saturated" // receives 98 % of its speed
	PortErrors    Fault = "port-errors"    // receives 1 MB/s more, with errors in 5 % of the packets

	FanFailed         Fault = "fan"
	PowerSupplyFailed Fault = "power-supply"
	Overheated        Fault = "temperature"
	SensorFailed      Fault = "sensor" // a voltage sensor of a router
	CPUBusy           Fault = "cpu"
	MemoryFull        Fault = "memory"

	BGPDown  Fault = "bgp-down"
	OSPFDown Fault = "ospf-down" // the neighbour is listed as down
	OSPFGone Fault = "ospf-gone" // another neighbour is no longer listed

	OnBattery  Fault = "on-battery"
	BatteryLow Fault = "battery-low" // 12 % are left

	FileSystemFull Fault = "file-system"
	ProcessStopped Fault = "process"
	ServiceStopped Fault = "service"
	RAIDDegraded   Fault = "raid"
	DiskFailed     Fault = "disk"
	TonerLow       Fault = "toner"
)

var parts = map[Fault]string{
	PortDown: "Gi1/0/1", PortFlapping: "Gi1/0/2", PortSaturated: "Gi1/0/3", PortErrors: "Gi1/0/4",
	FanFailed: "Fan 2", PowerSupplyFailed: "Power Supply B", Overheated: "Hotspot", SensorFailed: "12V Rail",
	BGPDown: "192.0.2.1", OSPFDown: "198.51.100.2", OSPFGone: "198.51.100.6",
	FileSystemFull: "/var", ProcessStopped: "nginx", ServiceStopped: "DNS Server",
	RAIDDegraded: "Volume 1", DiskFailed: "Disk 3", TonerLow: "Black Toner",
}

// Part is the device's name for the part that the fault affects; empty for the device as a whole.
func (f Fault) Part() string { return parts[f] }

// Kind is a type of generated device.
type Kind string

// The kinds.
const (
	Switch  Kind = "switch"
	Router  Kind = "router"
	UPS     Kind = "ups"
	Linux   Kind = "linux"
	Windows Kind = "windows"
	NAS     Kind = "nas"
	Printer Kind = "printer"
)

// Faults lists what can go wrong with a device of this kind.
func (k Kind) Faults() []Fault {
	chassis := []Fault{FanFailed, PowerSupplyFailed, Overheated, CPUBusy, MemoryFull}
	return append([]Fault{Dead, Reboot}, map[Kind][]Fault{
		Switch:  append([]Fault{PortDown, PortFlapping, PortSaturated, PortErrors}, chassis...),
		Router:  append([]Fault{BGPDown, OSPFDown, OSPFGone, SensorFailed}, chassis...),
		UPS:     {OnBattery, BatteryLow},
		Linux:   {CPUBusy, MemoryFull, FileSystemFull, ProcessStopped},
		Windows: {CPUBusy, MemoryFull, ServiceStopped},
		NAS:     {CPUBusy, MemoryFull, RAIDDegraded, DiskFailed},
		Printer: {TonerLow},
	}[k]...)
}

// Inject gives a device a fault. It has no effect if the device has that fault already.
func (s *Site) Inject(device string, f Fault) error { return s.setFault(device, f, true) }

// Repair ends a fault. A dead device boots when it is repaired.
func (s *Site) Repair(device string, f Fault) error { return s.setFault(device, f, false) }

func (s *Site) setFault(name string, f Fault, on bool) error {
	d := s.Device(name)
	if d == nil {
		return fmt.Errorf("the site has no device %.80q", name)
	}
	if all := d.Kind.Faults(); !slices.Contains(all, f) {
		return fmt.Errorf("%s cannot have the fault %.80q, only %v", name, f, all)
	}
	s.change(d, func(now time.Time) {
		revived := f == Dead && !on && d.has(Dead)
		if f == Reboot && on || revived {
			d.boot(now)
		}
		if !on {
			delete(d.faults, f)
		} else if f != Reboot && !d.has(f) {
			d.faults[f] = now
		}
	})
	return nil
}

// Cut unplugs the cable between two devices. Those that lose their last path fall silent.
func (s *Site) Cut(a, b string) error { return s.setCable(a, b, true) }

// Heal plugs a cable in again.
func (s *Site) Heal(a, b string) error { return s.setCable(a, b, false) }

func (s *Site) setCable(a, b string, cut bool) error {
	if d := s.Device(a); d != nil {
		for _, p := range d.ports {
			if p.peer != nil && p.peer.device.Name == b {
				s.change(d, func(time.Time) { p.cut, p.peer.cut = cut, cut })
				return nil
			}
		}
	}
	return fmt.Errorf("the site has no cable between %.80q and %.80q", a, b)
}

// change alters a device, and updates what it and its neighbours serve.
func (s *Site) change(d *Device, alter func(now time.Time)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.cfg.Now()
	alter(now)
	d.publish(now)
	for _, p := range d.ports {
		if p.peer != nil {
			p.peer.device.publish(now)
		}
	}
	reached := map[*Device]bool{}
	for _, core := range s.cores {
		core.reach(reached)
	}
	for _, other := range s.devices {
		other.silent.Store(!reached[other])
	}
}

// reach marks the devices that can be reached from d. Only switches pass packets on.
func (d *Device) reach(reached map[*Device]bool) {
	if reached[d] || d.has(Dead) {
		return
	}
	reached[d] = true
	for _, p := range d.ports {
		if d.Kind == Switch && p.linked() {
			p.peer.device.reach(reached)
		}
	}
}
