package devices

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"banyan/model"
)

// Names of the settings, variables and functions that every device has.
const (
	SettingPollInterval = "poll_interval"
	SettingTimeout      = "timeout"
	SettingEnabled      = "enabled"
	SettingParent       = "parent"
	// SettingEarlier is set by the node, and keeps a device from continuing the history of another.
	SettingEarlier = "earlier_device"
	// SettingJoined is set by the node, and tells other tiers which removed devices this one continues.
	SettingJoined = "joined_devices"

	// SettingProfile is not common to all devices. Every driver that supports profiles uses this
	// name, so that the node can restart a device when its profile changes. Empty lets the driver
	// choose.
	SettingProfile = "profile"

	VariableState            = model.VariableState
	VariableStateSince       = "state_since"
	VariableLastError        = "last_error"
	VariablePolls            = "polls"
	VariableLastPollDuration = "last_poll_duration"

	FunctionPollNow = "poll_now"
)

// Defaults and bounds of the common settings.
const (
	DefaultPollInterval = 10 * time.Second
	MinPollInterval     = 10 * time.Millisecond
	MaxPollInterval     = 30 * 24 * time.Hour
	DefaultTimeout      = 5 * time.Second
	MinTimeout          = time.Millisecond
	MaxTimeout          = 10 * time.Minute
)

// Offsets of the common variables, counted from the end of the driver's own.
const (
	offsetState = iota
	offsetStateSince
	offsetLastError
	offsetPolls
	offsetLastPollDuration
)

var commonVariables = []model.Variable{
	offsetState: {Name: VariableState, Type: model.TypeString,
		Description: "State of the device: starting, ok, no-response, failed, suspended, disabled or misconfigured."},
	offsetStateSince: {Name: VariableStateSince, Type: model.TypeTime,
		Description: "Time of the last state change."},
	offsetLastError: {Name: VariableLastError, Type: model.TypeString,
		Description: "Reason why the state is not ok. Empty when it is ok."},
	offsetPolls: {Name: VariablePolls, Type: model.TypeInt64,
		Description: "Number of polls since the device started, including failed ones."},
	offsetLastPollDuration: {Name: VariableLastPollDuration, Type: model.TypeDuration,
		Description: "Duration of the last poll."},
}

// Complete appends the common entries to a driver's schema. The result is the context's schema,
// which the node encodes, hashes and validates against. The driver's entries keep their indexes. A
// driver may declare poll_interval and timeout itself, to give them other defaults. Of the traits that
// a kind must decide, a driver needs only Tenants.
func Complete(own *model.Schema) *model.Schema {
	s := *own
	s.Settings = slices.Concat(own.Settings, slices.DeleteFunc([]model.Setting{
		model.Option(SettingPollInterval, model.Plain, model.Duration(DefaultPollInterval), "Interval between scheduled polls, 10ms to 720h."),
		model.Option(SettingTimeout, model.Connects, model.Duration(DefaultTimeout), "Timeout of a poll, 1ms to 10m. After it, the device counts as not responding."),
		model.Option(SettingEnabled, model.Plain, model.Bool(true), "Set to false to stop polls and calls. The last values stay readable."),
		model.EmptyOption(SettingParent, model.Connects, model.TypeRef, "Device of this node through which this one is reached. This device is suspended while its parent has failed or does not respond."),
		model.EmptyOption(SettingEarlier, model.Describes, model.TypeString, "Set by the node: the path at which a device of another kind or address has left a history. Reset it to continue that history."),
		model.EmptyOption(SettingJoined, model.Describes, model.TypeString, "Set by the node: the IDs of the earlier devices that were joined with this one, separated by commas."),
	}, func(common model.Setting) bool {
		return (common.Name == SettingPollInterval || common.Name == SettingTimeout) && own.SettingIndex(common.Name) >= 0
	}))
	s.Form = completeForm(&s)
	s.Traits.Status = model.ByDeviceState
	s.Traits.Stops = "the device is no longer monitored"
	s.Traits.Sends = cmp.Or(s.Traits.Sends, model.SendsNothing)
	s.Traits.Displays = cmp.Or(s.Traits.Displays, model.ShowsAll)
	s.Traits.Undo = cmp.Or(s.Traits.Undo, model.Allowed)
	s.Variables = slices.Concat(own.Variables, commonVariables)
	s.Functions = slices.Concat(own.Functions, []model.Function{{
		Name: FunctionPollNow, Right: model.RightOperate,
		Description: "Polls the device now, outside its schedule, and returns when the values are published.",
		Results: []model.Field{
			{Name: "time", Type: model.TypeTime, Description: "Start time of the poll. No value that it read is older."},
			{Name: "duration", Type: model.TypeDuration, Description: "Duration of the poll."},
			{Name: "polls", Type: model.TypeInt64, Description: "Number of polls since the device started, including this one."},
		},
	}})
	return &s
}

// IsOfSuccession reports whether a setting is one of those that relate a device to earlier ones. Only
// the node sets them, and they are not copied to another device.
func IsOfSuccession(setting string) bool {
	return setting == SettingEarlier || setting == SettingJoined
}

// identifyingSettings say which piece of equipment a device is, whichever of them its driver has.
var identifyingSettings = []string{"address", "host", "server", "port", "url", "socket", "serial_device", "unit", "network", "mac", "instance", "context_name", "database"}

// Identity returns a text that is equal for two devices of the same kind and address.
func Identity(schema *model.Schema, setting func(name string) model.Value) string {
	parts := []string{schema.Kind}
	for _, name := range identifyingSettings {
		if i := schema.SettingIndex(name); i >= 0 && !schema.Settings[i].Secret {
			parts = append(parts, strings.ToLower(setting(name).String()))
		}
	}
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:8])
}

// timing holds the common settings that the scheduler uses.
type timing struct {
	interval time.Duration
	timeout  time.Duration
}

// timingOf checks the common settings.
func timingOf(s Settings) (timing, error) {
	t := timing{interval: s[SettingPollInterval].Duration(), timeout: s[SettingTimeout].Duration()}
	if t.interval < MinPollInterval || t.interval > MaxPollInterval {
		return t, BadSetting(SettingPollInterval, "%s is outside of %s to %s", t.interval, MinPollInterval, MaxPollInterval)
	}
	if t.timeout < MinTimeout || t.timeout > MaxTimeout {
		return t, BadSetting(SettingTimeout, "%s is outside of %s to %s", t.timeout, MinTimeout, MaxTimeout)
	}
	_, _, err := parentOf(s)
	return t, err
}
