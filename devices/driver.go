package devices

import (
	"context"

	"banyan/model"
)

// Driver implements one kind of device. A driver is stateless: all state is in the devices that it
// opens.
type Driver interface {
	// Schema declares the kind and the entries specific to it, without Hash and Raw. It is the same on
	// every call and must not be modified. Other methods refer to variables and functions by their
	// index in it. Complete appends the entries common to all devices, which leaves those indexes
	// unchanged.
	Schema() *model.Schema

	// Open creates a device from settings that Resolve has checked against the completed schema.
	// Every declared setting is present, but one without a default may have no value. Open rejects
	// invalid settings with BadSetting. It does no I/O and does not block: the first poll connects.
	// The settings include poll_interval and timeout, but these can change while the device runs,
	// so take each call's time limit from its ctx.
	Open(settings Settings) (Device, error)
}

// Device is one opened device. Poll never runs concurrently with itself, but Call, Write and Stream
// may run concurrently with it and each other, so the device does its own locking. All of them must
// return soon after ctx ends. A call that does not is abandoned: nobody waits for it, what it
// publishes is dropped, it is counted as hanging, and the device is not polled again until it
// returns.
//
// Errors of kind unavailable and timeout mean that the device did not respond. All other errors
// mean that it responded with a failure.
type Device interface {
	// Poll reads the device and publishes every variable that it reads, every time: a variable that
	// is left out keeps the bad quality of an earlier failure. Source times are the times of the
	// readings. The publisher and its children may be kept between polls, but only polls may use
	// them.
	Poll(ctx context.Context, publish Publisher) error

	// Call runs the function with this index in the driver's schema. The arguments have been
	// validated: names and types match, and required ones are present. The publisher is valid for
	// this call only.
	Call(ctx context.Context, function int, arguments []model.Argument, publish Publisher) ([]model.Argument, error)

	// Write sets a writable variable to a value of its type, and publishes the value that the
	// device then has. The publisher is valid for this call only.
	Write(ctx context.Context, variable int, value model.Value, publish Publisher) error

	// Close releases the device's resources. No other method is running when it is called. It is
	// idempotent.
	Close() error
}

// Permitter is a driver with Local settings that allow dangerous commands. While such a setting is
// true, pointing the device at other equipment needs the same rights as changing that setting.
// Otherwise a remote user could apply a permission meant for one controller to another.
type Permitter interface {
	Driver

	// Permits returns the names of those settings, and of the ones that select the equipment.
	Permits() (permits, selectors []string)
}

// Locker is a driver with a bool setting by which a site restricts commands. Changing it to or from
// true needs administer at the device's own node. Its other changes need only its declared right.
type Locker interface {
	Driver

	// LockSetting returns the name of that setting.
	LockSetting() string
}

// Streamer is a device that also publishes unprompted, between polls.
type Streamer interface {
	Device

	// Stream publishes until ctx ends, and then has two seconds to record what it has collected.
	// Returning nil earlier means that there is nothing more to stream. After an error it is
	// restarted, with exponential backoff from one second to one minute, and the error is the
	// device's state until the next sample arrives. The publisher and its children are valid for
	// this run only.
	Stream(ctx context.Context, publish Publisher) error
}

// Subscriber is a Streamer whose values change only when its source sends new ones. No poll
// refreshes the values of an earlier run, so they are marked stale when the device restarts.
type Subscriber interface {
	Streamer

	// Subscribes is a marker method, and does nothing.
	Subscribes()
}

// Argument returns the value of the named argument, or no value.
func Argument(arguments []model.Argument, name string) model.Value {
	for _, a := range arguments {
		if a.Name == name {
			return a.Value
		}
	}
	return model.Value{}
}
