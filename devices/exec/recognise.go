package exec

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"banyan/devices"
	"banyan/devices/internal/perfdata"
	"banyan/devices/profiles"
	"banyan/model"
)

// variablePluginOutput follows the points of an exec device, unless one of them has this name.
var variablePluginOutput = model.Variable{
	Name: "plugin_output", Type: model.TypeString, Description: "The status line, if the program is a Nagios plugin; otherwise empty.",
}

var execChecks = func() devices.FixedChecks {
	c := pluginCheck("exit_code", "value == 0", "value == 2", "{device}: {vars.plugin_output}")
	c.Where = `has(vars.plugin_output) && vars.plugin_output != null && vars.plugin_output != ""`
	return devices.FixedChecks{c}
}()

// Checks returns the check of a plugin's exit code, which applies to no other program.
func (d *device) Checks() (checks []profiles.DeviceCheck, known bool) {
	if d.outputIndex < 0 {
		return nil, true
	}
	return execChecks, true
}

// asPlugin tries to read a result as the output of a Nagios plugin. A program is recognized as a
// plugin once it prints performance data for a point, in output whose first line is neither JSON nor
// name=value. It then stays recognized.
func (d *device) asPlugin(r result) (values map[string]model.Value, summary string, ok bool) {
	first, _, _ := bytes.Cut(bytes.TrimSpace(r.output), []byte("\n"))
	name, _, _ := bytes.Cut(first, []byte("="))
	points := d.options.points
	completed := r.ended && !r.flooded
	pluginCode := r.code >= stateOK && r.code <= stateUnknown
	if !completed || !pluginCode || d.outputIndex < 0 {
		return nil, "", false
	}
	isJSON := bytes.HasPrefix(first, []byte("{"))
	namesPoint := slices.ContainsFunc(points, func(p point) bool { return p.name == string(bytes.TrimSpace(name)) })
	if isJSON || namesPoint {
		return nil, "", false
	}
	out := perfdata.Parse(r.output)
	values = map[string]model.Value{}
	for _, p := range points {
		values[p.name] = model.Value{}
		i := slices.IndexFunc(out.Metrics, func(m perfdata.Metric) bool { return m.Label == p.name })
		if i < 0 {
			continue
		}
		d.plugin = true
		if m := out.Metrics[i]; !math.IsNaN(m.Value) {
			text := strconv.FormatFloat(m.Value, 'f', -1, 64)
			if p.typ == model.TypeDuration {
				text += m.Unit
			}
			if v, err := model.ParseText(p.typ, text); err == nil {
				values[p.name] = v
			}
		}
	}
	if !d.plugin {
		return nil, "", false
	}
	return values, fmt.Sprintf("%.*s", maxSummary, r.withHint(cmp.Or(d.options.suspected.Text(out.Summary), r.lastErrorLine, "the plugin printed no text"))), true
}
