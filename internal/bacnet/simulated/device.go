package simulated

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"banyan/internal/bacnet/wire"
)

// exampleVendor is a vendor identifier that ASHRAE has assigned to no manufacturer.
const exampleVendor = 555

// Options are the limits of a device. The zero value is a modern controller.
type Options struct {
	MaxAPDU          int // bytes, at least 50; default wire.MaxAPDU
	NoSegmentation   bool
	Without          []byte // confirmed services that it rejects as unrecognized
	MaxSubscriptions int    // 0 for no limit
}

func (o Options) segmentation() wire.Element {
	const transmit, none = 1, 3
	if o.NoSegmentation {
		return wire.Enum(none)
	}
	return wire.Enum(transmit)
}

// Device is a store of objects and their properties, safe for concurrent use. A method that is given
// an object which the device lacks panics.
type Device struct {
	id      wire.Object
	options Options

	mu      sync.Mutex // guards the rest and all objects; unexported methods expect it held, except execute
	objects map[wire.Object]*object
	order   []*object
	offset  time.Duration
	hook    Hook
	link    *link
	invoke  byte
}

// NewDevice returns a device that has only its device object.
func NewDevice(instance uint32, name string, options Options) *Device {
	options.MaxAPDU = cmp.Or(options.MaxAPDU, wire.MaxAPDU)
	d := &Device{id: wire.Device.Instance(instance), options: options, objects: map[wire.Object]*object{}}
	d.Add(d.id, name, Properties{
		wire.VendorName:                {wire.Text("Banyan")},
		vendorIdentifier:               {wire.Unsigned(exampleVendor)},
		wire.ModelName:                 {wire.Text("Simulated controller")},
		wire.FirmwareRevision:          {wire.Text("1.0")},
		wire.SerialNumber:              {wire.Text(fmt.Sprintf("SIM-%d", instance))},
		wire.SystemStatus:              {wire.Enum(0)},
		wire.MaxAPDULengthAccepted:     {wire.Unsigned(uint64(options.MaxAPDU))},
		wire.SegmentationSupported:     {options.segmentation()},
		wire.ProtocolServicesSupported: {options.servicesSupported()},
		wire.DatabaseRevision:          {wire.Unsigned(0)},
		wire.TimeOfDeviceRestart:       {d.timeStamp()},

		// These are computed while they are empty.
		wire.ObjectList: {},
		wire.LocalDate:  {},
		wire.LocalTime:  {},
	})
	return d
}

// ID returns the identifier of the device object.
func (d *Device) ID() wire.Object { return d.id }

// Add adds an object with the default properties of its type and any others, raises the database
// revision, and returns id. An object with the same id is replaced.
func (d *Device) Add(id wire.Object, name string, with ...Properties) wire.Object {
	o := newObject(id, name, with)
	d.locked(func() {
		d.remove(id)
		d.objects[id] = o
		d.order = append(d.order, o)
		d.objects[d.id].increment(wire.DatabaseRevision)
	})
	return id
}

// Remove removes an object, and raises the database revision.
func (d *Device) Remove(id wire.Object) {
	d.withObject(id, func(*object) {
		d.remove(id)
		d.objects[d.id].increment(wire.DatabaseRevision)
	})
}

func (d *Device) remove(id wire.Object) {
	if old := d.objects[id]; old != nil {
		delete(d.objects, id)
		d.order = slices.DeleteFunc(d.order, func(o *object) bool { return o == old })
	}
}

// Set stores a property unchecked, and notifies subscribers. The status flags follow the event state,
// the reliability and out-of-service. An array has one element for each index.
func (d *Device) Set(id wire.Object, property wire.Property, value ...wire.Element) {
	d.withObject(id, func(o *object) {
		o.set(property, slices.Clone(value)...)
		d.notifySubscribers(o)
	})
}

// Get returns a property, or nothing if the object lacks it.
func (d *Device) Get(id wire.Object, property wire.Property) (value wire.List) {
	d.withObject(id, func(o *object) { value = slices.Clone(d.value(o, property)) })
	return value
}

// Delete removes a property.
func (d *Device) Delete(id wire.Object, property wire.Property) {
	d.withObject(id, func(o *object) { delete(o.properties, property) })
}

// Command writes to a Commandable object at a priority from 1 to 16, as another workstation or the
// device's own program would. wire.Null releases the priority.
func (d *Device) Command(id wire.Object, priority int, value wire.Element) {
	d.withObject(id, func(o *object) { d.command(o, priority, value) })
}

// SetHook replaces the hook; nil removes it.
func (d *Device) SetHook(hook Hook) { d.locked(func() { d.hook = hook }) }

// SetClock sets how far the device's clock is ahead of UTC. Trend logs do not record it by themselves.
func (d *Device) SetClock(offset time.Duration) { d.locked(func() { d.offset = offset }) }

// Restart forgets all subscriptions, and updates time-of-device-restart unless it was deleted.
func (d *Device) Restart() {
	d.ForgetSubscriptions()
	d.withObject(d.id, func(self *object) {
		if self.has(wire.TimeOfDeviceRestart) {
			self.set(wire.TimeOfDeviceRestart, d.timeStamp())
		}
	})
}

func (d *Device) now() time.Time { return time.Now().UTC().Add(d.offset) }

func (d *Device) timeStamp() wire.Element { return wire.Group(2, wire.DateTime(d.now())...) }

func (d *Device) locked(do func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	do()
}

// withObject calls do with mu held. It panics if the device has no such object.
func (d *Device) withObject(id wire.Object, do func(*object)) {
	d.locked(func() {
		if d.objects[id] == nil {
			panic(fmt.Sprintf("simulated: %s has no %s", d.id, id))
		}
		do(d.objects[id])
	})
}

// objectAt returns the object that a field of a request names, or nil.
func (d *Device) objectAt(field wire.Element) *object {
	id, ok := field.Object()
	switch {
	case !ok:
		return nil
	case id == wire.Device.Instance(wire.AnyInstance):
		return d.objects[d.id]
	}
	return d.objects[id]
}
