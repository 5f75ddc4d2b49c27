// Package zabbix is the driver for the passive checks of Zabbix agents.
//
// It owns the agent protocol, the syntax of item keys, low-level discovery and the rule for keys
// that run commands. It does not accept active checks, and does not convert templates.
package zabbix

import (
	_ "embed"
	"slices"
	"strings"
	"sync"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "zabbix"

const (
	defaultPort     = 10050
	maxRows         = 10_000
	settingCommands = "allowed_commands"
	defaultProfile  = "@system" // no profile can have this name
)

// Profiles is where the driver finds device profiles.
type Profiles interface {
	Profile(kind, name string) (*profiles.Profile, error)
}

// Driver is the driver.
type Driver struct {
	Profiles Profiles
}

var (
	_ devices.Reserver = Driver{}
)

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// Reserved lists the names that no point of a profile can have.
func (Driver) Reserved() []string { return []string{"address", "profile", settingCommands, "problems"} }

// Checks lists the checks of the default profiles.
func (Driver) Checks() []profiles.DeviceCheck {
	return slices.Concat(linux().Checks, windows().Checks, devices.ProcessChecks())
}

// The driver's variables.
const (
	variableProblems = iota
	firstPoint
)

var schema = &model.Schema{
	Kind:        Kind,
	Description: "A host with a Zabbix agent.",
	Traits:      model.Traits{Tenants: model.Allowed, Summaries: []string{"problems"}},
	Form: model.Form{
		{Setting: "address", Basic: true, Example: "web1.example.org"},
		{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile, List: true},
		{Setting: "max_rows", Min: "1", Max: "10000"},
		{Setting: "allowed_commands", Syntax: model.SyntaxLines},
		{Setting: "secret_macros", Syntax: model.SyntaxLines},
		devices.EncodingControl,
	},
	Settings: slices.Concat([]model.Setting{
		model.TextOption("address", model.DirectsSecrets, "Host of the agent, with its port if that is not 10050."),
		// A profile's keys can have the agent send a secret macro anywhere.
		model.Option(devices.SettingProfile, model.DirectsSecrets, model.String(""), "Device profiles, separated by commas, which map item keys to points. Empty, or @system in the list, reads the health of a Linux or Windows host."),
		devices.WatchProcessesSetting,
		model.Option("max_rows", model.Plain, model.Int64(1000), "Maximum number of rows per table, 1 to 10000."),
		model.Option(settingCommands, model.Risk, model.String(""), "The system.run keys that may be sent, one per line, each after the agent's address and a space.").AtItsNode(),
		model.Option("tls", model.DirectsSecrets|model.Safeguard, model.Bool(false), "Use TLS with certificates."),
		model.Option(devices.SettingCA, model.DirectsSecrets, model.String(""), "Trusted CA certificates for the agent, as PEM text. Empty uses the system's CAs."),
		model.Option(devices.SettingServerName, model.DirectsSecrets, model.String(""), "Name to verify in the agent's certificate, if it differs from the host in address."),
		model.Option(devices.SettingServerSubject, model.DirectsSecrets, model.String(""), "Subject to verify in the agent's certificate instead of a name, such as CN=web1,O=Example."),
	}, devices.ClientTLSSettings(), []model.Setting{
		model.SecretOption(settingSecrets, "Values for the profile's secret macros, one {$NAME}=VALUE per line."),
		// Secret macros are not recognized in a reply that is decoded wrongly.
		model.Option(devices.EncodingSetting.Name, model.DirectsSecrets, devices.EncodingSetting.Default, devices.EncodingSetting.Description),
	}),
	Variables: []model.Variable{
		variableProblems: {Name: "problems", Type: model.TypeString, Description: "Keys that gave no value in the last poll, and why."},
	},
}

var (
	//go:embed linux.yaml
	linuxSource []byte
	//go:embed windows.yaml
	windowsSource []byte

	linux, windows = builtin("linux", linuxSource), builtin("windows", windowsSource)
)

func builtin(name string, source []byte) func() *profiles.Profile {
	return sync.OnceValue(func() *profiles.Profile {
		p, err := profiles.Parse(name+".yaml", name, source, map[string]profiles.Check{Kind: Check})
		if err != nil {
			panic(err) // the tests parse it
		}
		return p
	})
}

// Open makes a device.
func (d Driver) Open(s devices.Settings) (devices.Device, error) {
	endpoint, err := devices.ParseEndpoint("address", s["address"].Text(), defaultPort)
	if err != nil {
		return nil, err
	}
	dev := &device{agent: agent{address: endpoint.String()}, host: endpoint.Host, maxRows: int(s["max_rows"].Int64()), processRows: devices.ProcessRows()}
	if dev.agent.commands, err = allowedCommands(s[settingCommands].Text(), endpoint); err != nil {
		return nil, err
	}
	if dev.agent.encoding, err = devices.EncodingOf(s); err != nil {
		return nil, err
	}
	if dev.secrets, err = parseSecrets(s[settingSecrets].Text()); err != nil {
		return nil, err
	}
	if s["tls"].Bool() {
		if dev.agent.tls, err = devices.ClientTLS(s, endpoint.Host); err != nil {
			return nil, err
		}
	}
	if dev.processes, err = devices.WatchedNames(s, devices.SettingWatchProcesses); err != nil {
		return nil, err
	}
	if dev.chosen, err = d.choose(s[devices.SettingProfile].Text()); err != nil {
		return nil, err
	}
	if !slices.Contains(dev.chosen, nil) {
		dev.use(nil)
	}
	return dev, nil
}

// choose returns the profiles that the setting lists, with nil for the default one.
func (d Driver) choose(setting string) (chosen []*profiles.Profile, err error) {
	switch {
	case setting == "":
		return []*profiles.Profile{nil}, nil
	case d.Profiles == nil:
		return nil, devices.BadSetting(devices.SettingProfile, "this node has no profiles")
	}
	for name := range strings.SplitSeq(setting, ",") {
		var p *profiles.Profile
		if name = strings.TrimSpace(name); name != defaultProfile {
			if p, err = d.Profiles.Profile(Kind, name); err != nil {
				return nil, &model.Error{Kind: model.KindInvalid, Name: devices.SettingProfile, Err: err}
			}
		}
		if slices.Contains(chosen, p) {
			return nil, devices.BadSetting(devices.SettingProfile, "it lists %.80q twice", name)
		}
		chosen = append(chosen, p)
	}
	return chosen, nil
}

// allowedCommands reads the lines "ADDRESS KEY". Each line names the agent because the setting address can
// be changed over a federation link, and that must not redirect a command to another host.
func allowedCommands(text string, agent devices.Endpoint) (keys []string, err error) {
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		address, key, _ := strings.Cut(line, " ")
		key = strings.TrimSpace(key)
		at, wrongAddress := devices.ParseEndpoint(settingCommands, address, defaultPort)
		if k, err := parseKey(key); wrongAddress != nil || err != nil || !k.runsCommand() {
			return nil, devices.BadSetting(settingCommands, "line %d is not like 192.0.2.10 system.run[uptime]", i+1)
		}
		if at != agent {
			return nil, devices.BadSetting(settingCommands, "line %d is for another agent than address; change both on the node itself", i+1)
		}
		keys = append(keys, key)
	}
	return keys, nil
}
