package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/internal/perfdata"
	"banyan/devices/profiles"
	"banyan/model"
)

// NagiosKind is the kind of devices that run a Nagios plugin.
const NagiosKind = "nagios"

// pluginConcurrency is how many plugins a node runs at once. Most of them wait for the network.
const pluginConcurrency = 64

// slowFailure is the run time from which a plugin that is not OK has probably waited for its own
// timeout. Such plugins share half of the slots, so that an outage does not delay the others.
const slowFailure = 3 * time.Second

// The states of a check, by the plugin's exit code.
const (
	stateOK = iota
	stateWarning
	stateCritical
	stateUnknown
)

var stateNames = [...]string{"ok", "warning", "critical", "unknown"}

// maxSummary limits the characters of the status line, which is the message of alerts.
const maxSummary = 500

// The variables of a nagios device.
const (
	pluginStatus = iota
	pluginExitCode
	pluginOutput
	pluginLongOutput
	pluginProblems
)

var nagiosSchema = &model.Schema{
	Kind:        NagiosKind,
	Description: "A check by a Nagios or Icinga plugin.",
	Traits:      model.Traits{Tenants: model.Refused, Summaries: []string{"problems"}},
	Form:        programForm,
	Settings: []model.Setting{
		local("program", model.Plain, "The plugin: an absolute path in the folder exec of the node's directory, or one that the file exec/"+allowedFile+" allows.", false),
		local("arguments", model.Plain, "Arguments of the plugin, one per line. There is no shell; $NAME$ stands for a variable of environment or secret_environment.", false),
		local("environment", model.Plain, "Environment variables, one NAME=value per line. The node adds PATH, HOME, TMPDIR and LANG, and passes on none of its own.", false),
		local("secret_environment", model.Plain, "Environment variables with secret values, one NAME=value per line.", true),
		// The usual defaults would kill a plugin before its own timeout of 10 s lets it say what is wrong.
		model.Option(devices.SettingPollInterval, model.Plain, model.Duration(time.Minute), "Interval between runs of the plugin, 10ms to 720h."),
		model.Option(devices.SettingTimeout, model.Connects, model.Duration(time.Minute), "Time after which the plugin is killed and the check is critical, 1ms to 10m."),
		encodingSetting,
	},
	Variables: []model.Variable{
		pluginStatus:     {Name: "status", Type: model.TypeString, Description: "State of the check: ok, warning, critical or unknown."},
		pluginExitCode:   {Name: "exit_code", Type: model.TypeInt64, Description: "Exit code of the plugin, or -1 if it was killed."},
		pluginOutput:     {Name: "output", Type: model.TypeString, Description: "The first line that the plugin printed, without performance data."},
		pluginLongOutput: {Name: "long_output", Type: model.TypeString, Description: "The other lines."},
		pluginProblems:   {Name: "problems", Type: model.TypeString, Description: "Performance data that could not be read, with their position."},
	},
}

// pluginCheck has no delay, because a plugin applies its own thresholds.
func pluginCheck(variable, healthy, critical, message string) profiles.DeviceCheck {
	c := profiles.DeviceCheck{
		Name: "plugin", Variable: variable, Critical: profiles.Level{When: critical}, Message: message, Live: true,
		Description: "A Nagios plugin reports a warning, a critical or an unknown state. Its output says why.",
	}
	c.OKWhen(healthy)
	return c
}

var nagiosChecks = devices.FixedChecks{pluginCheck("status", `value == "ok"`, `value == "critical"`, "{device}: {vars.output}")}

// Nagios is the driver for Nagios plugins. Its devices share one concurrency limit.
type Nagios struct{ runner Driver }

var _ devices.Driver = Nagios{}

// NewNagios creates a driver for the plugins in dir, and those that a file in dir allows. With an
// empty dir, settings can be checked but nothing runs.
func NewNagios(dir string) Nagios {
	return Nagios{Driver{dir: absolute(dir), slots: devices.NewSlots(pluginConcurrency)}}
}

// Schema declares the device; the performance data are its children.
func (Nagios) Schema() *model.Schema { return nagiosSchema }

// Checks lists the check of a plugin's state.
func (Nagios) Checks() []profiles.DeviceCheck { return nagiosChecks }

// Open creates the device. Whether the plugin may run is checked before each run.
func (n Nagios) Open(settings devices.Settings) (devices.Device, error) {
	o := options{program: settings["program"].Text()}
	if !filepath.IsAbs(o.program) || filepath.Clean(o.program) != o.program || strings.ContainsRune(o.program, 0) {
		return nil, devices.BadSetting("program", "give an absolute path without detours, like /usr/lib/nagios/plugins/check_load")
	}
	if err := o.parseCommand(settings); err != nil {
		return nil, err
	}
	var macros []string
	for _, line := range o.environment {
		name, value, _ := strings.Cut(line, "=")
		macros = append(macros, "$"+name+"$", value)
	}
	for i, expand := 0, strings.NewReplacer(macros...); i < len(o.arguments); i++ {
		o.arguments[i] = expand.Replace(o.arguments[i])
	}
	return &plugin{FixedChecks: nagiosChecks, runner: newDevice(n.runner, o), slow: slowFailure}, nil
}

// plugin is a nagios device.
type plugin struct {
	devices.FixedChecks
	runner  *device
	slow    time.Duration // slowFailure, except in tests
	metrics metrics
}

var _ devices.Paced = (*plugin)(nil)

// Paces makes the timeout apply to the run alone. A plugin that times out is then a result and not a
// failed poll, and the wait for a free slot does not count.
func (*plugin) Paces() {}

// Poll runs the plugin once. It fails only if the plugin cannot be started.
func (p *plugin) Poll(ctx context.Context, publish devices.Publisher) error {
	timeout := devices.MaxTimeout
	if deadline, limited := ctx.Deadline(); limited {
		timeout = time.Until(deadline)
	}
	defer devices.PaceOf(ctx).Pause()()
	release, err := p.runner.waitForSlot(ctx)
	if err != nil {
		return err
	}
	if err := p.runner.options.mayRunPlugin(p.runner.driver.dir); err != nil {
		release()
		return err
	}
	running, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	began := time.Now()
	r, err := p.runner.run(running, release)
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	p.runner.hung = model.KindOf(err) == model.KindTimeout
	if !r.ended && !p.runner.hung && !r.flooded {
		return err
	}
	r.output = []byte(p.runner.options.secrets.Text(string(r.output)))
	state, out := interpret(r, timeout)
	hide := p.runner.options.suspected.Text
	out.Summary, out.Long, out.Problems = r.withHint(hide(out.Summary)), hide(out.Long), hide(out.Problems)
	if !r.ended {
		r.code = -1
	}
	p.runner.hung = p.runner.hung || state != stateOK && time.Since(began) >= p.slow
	now := model.TimeOf(time.Now())
	if r.undecodable && !r.flooded {
		devices.ReportUndecodable(publish, "")
	}
	publish.Publish([]devices.Update{ // the text comes first, because the status raises the alert that quotes it
		{Variable: pluginOutput, Value: model.String(fmt.Sprintf("%.*s", maxSummary, out.Summary)), Quality: r.qualityOf(out.Summary), Source: now},
		{Variable: pluginLongOutput, Value: model.String(longOutput(out)), Quality: r.qualityOf(longOutput(out)), Source: now},
		{Variable: pluginProblems, Value: model.String(out.Problems), Source: now},
		{Variable: pluginExitCode, Value: model.Int64(int64(r.code)), Source: now},
		{Variable: pluginStatus, Value: model.String(stateNames[state]), Source: now},
	})
	return p.metrics.publish(publish, out.Metrics, now)
}

// interpret returns the state of a check, and the output that explains it.
func interpret(r result, timeout time.Duration) (state int, out perfdata.Output) {
	switch {
	case r.flooded:
		return stateUnknown, perfdata.Output{Summary: fmt.Sprintf("the plugin printed more than %d bytes, and its output is ignored", maxOutput)}
	case !r.ended:
		return stateCritical, perfdata.Output{Summary: fmt.Sprintf("the plugin did not end within the timeout of %s, and was killed", timeout.Round(10*time.Millisecond))}
	}
	out = perfdata.Parse(r.output)
	if r.code < stateOK || r.code > stateUnknown { // it has crashed, and its numbers may be cut off
		return stateUnknown, perfdata.Output{Summary: strings.TrimSuffix("the plugin ended with "+r.exitText+": "+cmp.Or(out.Summary, r.lastErrorLine), ": "), Long: out.Long}
	}
	out.Summary = cmp.Or(out.Summary, r.lastErrorLine, "the plugin printed no text")
	return r.code, out
}

// longOutput returns the variable long_output. It begins with the status line if that is too long for
// the variable output.
func longOutput(out perfdata.Output) string {
	if len([]rune(out.Summary)) > maxSummary {
		return strings.TrimSpace(out.Summary + "\n" + out.Long)
	}
	return out.Long
}

// Call refuses: there are no functions but the common ones.
func (*plugin) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "a nagios device has no such function")
}

// Write refuses: nothing is writable.
func (*plugin) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "a nagios device has no writable variable")
}

// Close waits until all processes of the last run are gone.
func (p *plugin) Close() error { return p.runner.Close() }
