// Package bacnet is the driver for BACnet/IP devices. It owns what their objects mean as contexts,
// and when they are read, subscribed to and written. It does not encode the protocol, or manage
// sockets and retries; see DESIGN.md.
package bacnet

import (
	"net"
	"net/netip"
	"sync"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/command"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "bacnet"

// Driver opens BACnet devices, which share its sockets. The zero value is ready.
type Driver struct {
	// Locks stores which objects are door locks. Without it they are known until the program ends.
	Locks LockStore

	known   knownLocks
	members sync.Map // listing.locks by *device
	pool    client.Pool
	layouts sync.Map // *layout by shape
	claims  sync.Map // claim by *device
	locks   sync.Map // persistentState.Locks by *device
	budgets budgets
	leases  leases

	once     sync.Once
	creating client.Lock // a semaphore with maxCreating slots
}

// NewOn returns a Driver that opens its sockets with listen, such as those of a network in memory.
// An open socket of the machine would stop the virtual time of a test.
func NewOn(listen func(netip.AddrPort) (net.PacketConn, error)) *Driver {
	return &Driver{pool: client.Pool{Listen: listen}}
}

// claim says that a device of this node is configured for an instance at an address.
type claim struct {
	instance uint32
	address  netip.AddrPort
}

var (
	_ devices.Surveyor  = (*Driver)(nil)
	_ devices.Permitter = (*Driver)(nil)
)

// Schema declares the device. Its objects have their own.
func (*Driver) Schema() *model.Schema { return schema }

// IdentitySetting is the instance.
func (*Driver) IdentitySetting() string { return "instance" }

// Permits names what only the site can allow.
func (*Driver) Permits() (permits, selectors []string) {
	return []string{"allow_life_safety", "allow_doors", "allow_schedules"},
		[]string{"instance", "address", "bbmd", "network", "mac", "listen", "follow_address"}
}

// LockSetting is strict_commands.
func (*Driver) LockSetting() string { return command.SettingStrict }

// Open checks the settings.
func (dr *Driver) Open(settings devices.Settings) (devices.Device, error) {
	o, err := optionsOf(settings)
	if err != nil {
		return nil, err
	}
	return newDevice(dr, o, settings[devices.SettingTimeout].Duration()), nil
}

func (dr *Driver) isClaimed(c claim) bool {
	for _, other := range dr.claims.Range {
		if other == c {
			return true
		}
	}
	return false
}

const (
	variableName = iota
	variableVendor
	variableModel
	variableFirmware
	variableSystemStatus
	variableBoundTo
	variableLocal
	variableReads
	variableSubscribed
	variablePolled
	variablePending
	variableBad
	variableOverridden
	variableLeftOut
	variableTimed
	variableBackfilled
	variableMalformed
	variableWarning
	deviceVariables
)

const (
	functionProblems = iota
	functionRead
	functionRediscover
	functionForgetOverrides
	functionForgetLocks
)

const defaultRate = 20

func permit(name, description string) model.Setting {
	return model.Setting{Name: name, Means: model.Risk, Type: model.TypeBool, Default: model.Bool(false), Right: model.RightAdminister, Local: true, Description: description}
}

func variable(name string, t model.Type, description string) model.Variable {
	return model.Variable{Name: name, Type: t, Description: description}
}

func field(name string, t model.Type, description string) model.Field {
	return model.Field{Name: name, Type: t, Description: description}
}

func optional(name string, t model.Type, description string) model.Field {
	return model.Field{Name: name, Type: t, Optional: true, Description: description}
}

var schema = &model.Schema{
	Kind: Kind, Description: "A building controller that speaks BACnet/IP, or is behind a BACnet router.",
	Traits: model.Traits{Tenants: model.Refused, Summaries: []string{"warning"}},
	Form: model.Form{
		{Setting: "instance", Basic: true, Min: "0", Max: "4194302", Example: "1234"},
		{Setting: "address", Basic: true, Example: "192.0.2.10"},
		{Setting: "alarms", Basic: true, Choices: []string{"read", "register", "off"}},
		{Setting: "objects", Example: "analog-*, binary-output-3"},
		{Setting: "network_rate", Min: "1", Max: "10000"},
		command.StrictControl,
		devices.EncodingControl,
	},
	Settings: []model.Setting{
		model.Option("address", model.Connects, model.String(""), "HOST or HOST:PORT of the device or its router. Empty or :PORT searches the node's subnets."),
		model.EmptyOption("instance", model.Connects, model.TypeInt64, "The device's instance number, 0 to 4194302."),
		model.Option("bbmd", model.Connects, model.String(""), "HOST or HOST:PORT of a BBMD through which to search other subnets."),
		model.Option("objects", model.Plain, model.String(""), "Comma-separated patterns of the objects to show, like analog-*,binary-output-3. Empty shows all."),
		model.Option("cov", model.Plain, model.Bool(true), "Whether to subscribe to changes of value."),
		model.Option("alarms", model.Plain, model.String(alarmsRead), "read asks for the device's alarms, register also adds the node to its recipient lists, and off ignores them."),
		model.Option("trend_logs", model.Plain, model.Bool(true), "Whether the device's trend logs fill gaps in history."),
		model.Option("write_priority", model.Plain, model.Int64(manualOperator), "The priority of a write that names none: 3 to 16, except 6."),
		permit("allow_life_safety", "Allows writing and releasing at priorities 1 and 2."),
		permit("allow_doors", "Allows commands to doors."),
		permit("allow_schedules", "Allows changes to weekly schedules and relinquish defaults."),
		model.EmptyOption(command.SettingStrict, model.Safeguard, model.TypeBool,
			"Unless this is false, a value outside an object's limits is refused. True also refuses the priorities 3 to 5; only an administrator at the device's own node can set or undo that."),
		model.Option("network", model.Connects, model.Int64(0), "The device's network behind the router, only if Who-Is does not find it."),
		model.Option("mac", model.Connects, model.String(""), "The device's address on that network: a number, or bytes like 0a:00:00:07:ba:c0."),
		model.Option("network_rate", model.Plain, model.Int64(defaultRate), "Requests a second on the device's network, if that is behind a router; 1 to 10000."),
		model.Option("local_network", model.Plain, model.Int64(0), "The number of the node's own BACnet network, for alarms=register behind a router that does not report it."),
		model.Option("follow_address", model.Plain, model.Bool(true), "Whether to follow the device to another IP address."),
		model.Option("listen", model.Plain, model.String(""), "The node's own IP:PORT or :PORT. Empty takes the device's port if that is free."),
		model.Option(devices.SettingTimeout, model.Connects, model.Duration(9*time.Second), "The time for one request, which is sent three times; 1ms to 10m."),
		devices.EncodingSetting,
	},
	Variables: []model.Variable{
		variableName:         variable("name", model.TypeString, "The device's name."),
		variableVendor:       variable("vendor", model.TypeString, "Its vendor."),
		variableModel:        variable("model", model.TypeString, "Its model."),
		variableFirmware:     variable("firmware", model.TypeString, "Its firmware revision."),
		variableSystemStatus: variable("system_status", model.TypeString, "Its status, such as operational or download-in-progress."),
		variableBoundTo:      variable("bound_to", model.TypeString, "The address at which it answers."),
		variableLocal:        variable("local_address", model.TypeString, "The node's socket."),
		variableReads:        variable("reads", model.TypeString, "The service and the size of answers in use."),
		variableSubscribed:   variable("subscribed", model.TypeInt64, "How many objects report their changes."),
		variablePolled:       variable("polled", model.TypeInt64, "How many objects are polled."),
		variablePending:      variable("pending_objects", model.TypeInt64, "How many objects are not described yet."),
		variableBad:          variable("bad_objects", model.TypeInt64, "How many objects have a value that is not good. The function problems lists them."),
		variableOverridden:   variable("overridden_objects", model.TypeInt64, "How many objects are overridden."),
		variableLeftOut:      variable("left_out", model.TypeInt64, "How many objects are of a type that is not shown. The function problems lists them."),
		variableTimed:        variable("timed_overrides", model.TypeInt64, "How many overrides the node has yet to release."),
		variableBackfilled:   variable("backfilled", model.TypeInt64, "Records that were copied from trend logs into history since the start."),
		variableMalformed:    variable("malformed_packets", model.TypeInt64, "Packets at the node's socket that could not be decoded."),
		variableWarning:      variable("warning", model.TypeString, "What does not work, although the device answers."),
	},
	Functions: []model.Function{
		functionProblems: {
			Name: "problems", Right: model.RightConfigure, Idempotent: true, Description: "Lists the objects that are bad or left out.",
			Parameters: []model.Field{optional("offset", model.TypeInt64, "How many objects to skip.")},
			Results: []model.Field{
				field("objects", model.TypeTable, "Identifier, name and problem of up to 500 objects."),
				field("total", model.TypeInt64, "How many there are."),
			},
		},
		functionRead: {
			Name: "read", Right: model.RightConfigure, Idempotent: true, Description: "Reads any property.",
			Parameters: []model.Field{
				field("object", model.TypeString, "The object, like analog-input-1 or type-130-1."),
				field("property", model.TypeString, "The property's number, or a common name like high-limit."),
				optional("index", model.TypeInt64, "An element of an array; 0 for its length."),
			},
			Results: []model.Field{field("value", model.TypeString, "The value as text.")},
		},
		functionRediscover: {
			Name: "rediscover", Right: model.RightConfigure, Idempotent: true, Description: "Starts to read the list of objects and their descriptions again.",
		},
		functionForgetOverrides: {
			Name: "forget_overrides", Right: model.RightConfigure, Idempotent: true,
			Description: "Gives up the timed overrides of a device that is gone for good. They are not released.",
			Results:     []model.Field{field("forgotten", model.TypeInt64, "How many there were.")},
		},
		functionForgetLocks: {
			Name: "forget_locks", Right: model.RightAdminister, Local: true, Idempotent: true,
			Description: "Stops treating the device's objects as locks, unless a door of an enabled device still lists them.",
		},
	},
	Events: []model.EventType{eventNotification, eventAccess, eventOverrideEnded, eventDevice},
}
