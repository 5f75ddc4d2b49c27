package modbus

import (
	"net"
	"strconv"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "modbus"

// defaultPort is the one that is registered for Modbus TCP.
const defaultPort = "502"

// Profiles is where the driver finds device profiles.
type Profiles interface {
	Profile(kind, name string) (*profiles.Profile, error)
}

// Driver is the driver.
type Driver struct {
	Profiles Profiles
}

var _ devices.Driver = Driver{}

// Schema declares what devices of all profiles have.
func (Driver) Schema() *model.Schema { return schema }

// Open makes a device. The first poll connects.
func (d Driver) Open(settings devices.Settings) (devices.Device, error) {
	settings, err := devices.Resolve(devices.Complete(schema), settings)
	if err != nil {
		return nil, err
	}
	o, err := parseOptions(settings)
	if err != nil {
		return nil, err
	}
	if d.Profiles == nil {
		return nil, devices.BadSetting("profile", "this node has no profiles")
	}
	p, err := d.Profiles.Profile(Kind, settings["profile"].Text())
	if err != nil {
		return nil, &model.Error{Kind: model.KindInvalid, Name: "profile", Err: err}
	}
	l, ok := p.Driver.(*layout)
	if !ok {
		return nil, devices.BadSetting("profile", "the profile %s was not made for this driver", p.Name)
	}
	return &device{FixedChecks: p.Checks, client: newClient(o), written: map[int]bool{}, shape: p.Schema(schema), layout: l, spans: l.plan(false)}, nil
}

// normalizeAddress validates HOST or HOST:PORT, and adds the default port.
func normalizeAddress(text string) (string, error) {
	if text == "" {
		return "", devices.BadSetting("address", "it is missing: write HOST or HOST:PORT")
	}
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host, port = text, defaultPort
		if len(host) > 2 && host[0] == '[' && host[len(host)-1] == ']' {
			host = host[1 : len(host)-1]
		}
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return "", devices.BadSetting("address", "%.80q is not HOST or HOST:PORT: the port %.20q must be a whole number from 1 to 65535", text, port)
	}
	if host == "" {
		return "", devices.BadSetting("address", "%.80q is not HOST or HOST:PORT", text)
	}
	return net.JoinHostPort(host, port), nil
}

// The driver's variables.
const (
	variableRequests = iota
	variableExceptions
	variablesOwn
)

const functionRead = 0

var schema = &model.Schema{
	Kind:        Kind,
	Description: "A Modbus TCP or RTU device, connected directly or through a gateway.",
	Traits:      model.Traits{Tenants: model.Allowed, Testable: true},
	Form: model.Form{
		{Setting: "address", Basic: true, Example: "192.0.2.20"},
		{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile},
		{Setting: "unit", Basic: true, Min: "0", Max: "255"},
		{Setting: "framing", Choices: []string{"tcp", "rtu"}},
		{Setting: "write_function", Choices: []string{"auto", "single", "multiple"}},
		devices.EncodingControl,
	},
	Settings: append([]model.Setting{
		model.TextOption("address", model.Connects, "HOST or HOST:PORT. The default port is 502."),
		model.Option("unit", model.Connects, model.Int64(1), "Unit identifier, 0 to 255. It selects a device behind a gateway; most other devices ignore it."),
		model.TextOption("profile", model.Plain, "Device profile, which defines the registers and their meaning."),
		devices.EncodingSetting,
	}, connectionSettings...),
	Variables: []model.Variable{
		variableRequests:   {Name: "requests", Type: model.TypeInt64, Description: "Requests that were sent since the device was started."},
		variableExceptions: {Name: "exceptions", Type: model.TypeInt64, Description: "Requests that the device refused with an exception."},
	},
	Functions: []model.Function{functionRead: {
		Name: "read", Right: model.RightOperate, Idempotent: true, Description: "Reads raw registers or bits, as a help in writing profiles.",
		Parameters: []model.Field{
			{Name: "area", Type: model.TypeString, Optional: true, Description: "Data area: coil, discrete, holding (the default) or input."},
			{Name: "register", Type: model.TypeInt64, Description: "Address of the first register or bit, counted from 0."},
			{Name: "count", Type: model.TypeInt64, Optional: true, Description: "Number of registers or bits, 1 to 125. The default is 1."},
		},
		Results: []model.Field{{Name: "values", Type: model.TypeTable, Description: "One row per register or bit: register, value and hex."}},
	}},
}
