package snmp

import (
	"math"
	"path"
	"strings"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// ifColumns holds the indexes of the interface table's derived columns and of their inputs.
var ifColumns struct {
	name, inRate, outRate, ifSpeed, highSpeed, discontinuity int // columns in builtin.yaml
	admin, oper, lastChange                                  int // also columns in builtin.yaml
	speed, in, out, changes                                  int // derived columns, appended to those
}

// withUsage adds the columns that a profile cannot express: the speed, which comes from two objects,
// and the utilization.
func withUsage(p *profiles.Profile) *profiles.Profile {
	t := &p.Tables[0]
	at := func(name string) int { return t.Schema(Kind).VariableIndex(name) }
	ifColumns.name = at("name")
	ifColumns.inRate = at("in_rate")
	ifColumns.outRate = at("out_rate")
	ifColumns.ifSpeed = at("if_speed")
	ifColumns.highSpeed = at("if_high_speed")
	ifColumns.discontinuity = at("discontinuity")
	ifColumns.admin = at("admin_status")
	ifColumns.oper = at("oper_status")
	ifColumns.lastChange = at("last_change")
	kept := t.Driver.(*table)
	ifColumns.speed = len(kept.schema.Variables)
	ifColumns.in = ifColumns.speed + 1
	ifColumns.out = ifColumns.speed + 2
	ifColumns.changes = ifColumns.speed + 3
	kept.schema.Variables = append(kept.schema.Variables,
		model.Variable{Name: "speed", Type: model.TypeInt64, Unit: "bit/s", Description: "Interface speed, including speeds above the limit of ifSpeed."},
		model.Variable{Name: "in_utilization", Type: model.TypeFloat64, Unit: "%", Rate: true, Description: "Inbound traffic as a percentage of the interface speed."},
		model.Variable{Name: "out_utilization", Type: model.TypeFloat64, Unit: "%", Rate: true, Description: "Outbound traffic as a percentage of the interface speed."},
		model.Variable{Name: "recent_changes", Type: model.TypeInt64, Description: "Times that the link went up or down in the last 10 minutes, as far as polls can tell."},
	)
	return p
}

// megabit is the unit of ifHighSpeed.
const megabit = 1_000_000

// speedOf returns an interface's speed in bit/s, or 0 if unknown. ifSpeed is more precise but ends
// at 2^32-1; above that, agents report 0, let it wrap, or put Mbit/s in it. It is therefore used
// only if ifHighSpeed is missing or agrees with it to within 1 Mbit/s.
func speedOf(ifSpeed, high reading) int64 {
	exact, rough := int64(0), int64(0)
	if ifSpeed.numeric() {
		exact = int64(min(ifSpeed.number, math.MaxUint32))
	}
	if high.numeric() && high.number < 1<<40 {
		rough = int64(high.number) * megabit
	}
	if high.numeric() && exact >= 10*megabit && high.number == uint64(exact) {
		return exact // some D-Link switches put bit/s into both; as Mbit/s it would be 10 Tbit/s or more
	}
	if off := exact - rough; rough == 0 || off > -megabit && off < megabit {
		return exact
	}
	return rough
}

// addUsage adds speed and utilisation to what a row publishes.
func addUsage(batch []devices.Update, speed int64, at model.Time) []devices.Update {
	known := model.QualityGood
	if speed == 0 {
		known = qualityUnsupported
	}
	add := func(variable int, v model.Value, q model.Quality) {
		if q.Level != model.Good && q.Reason != model.ReasonRange {
			v = model.Value{}
		}
		batch = append(batch, devices.Update{Variable: variable, Value: v, Quality: q, Source: at})
	}
	add(ifColumns.speed, model.Int64(speed), known)
	for variable, rate := range [...]devices.Update{batch[ifColumns.inRate], batch[ifColumns.outRate]} {
		share := rate.Value.Float64() * 8 / float64(max(speed, 1)) * 100
		add(ifColumns.in+variable, model.Float64(share), rate.Quality.Worse(known))
	}
	return batch
}

// filter chooses interfaces by their names.
type filter struct {
	with, without []string
}

// parseFilter reads patterns like "Gi*,Te*,!*.4094".
func parseFilter(text string) (filter, error) {
	var f filter
	for pattern := range strings.SplitSeq(text, ",") {
		pattern = strings.TrimSpace(pattern)
		if pattern == "" {
			continue
		}
		excludes := strings.HasPrefix(pattern, "!")
		pattern = strings.TrimPrefix(pattern, "!")
		if _, err := path.Match(pattern, ""); err != nil || pattern == "" {
			return f, devices.BadSetting("interfaces", "%.80q is not a pattern like Gi*", pattern)
		}
		if excludes {
			f.without = append(f.without, pattern)
		} else {
			f.with = append(f.with, pattern)
		}
	}
	if len(f.with) == 0 && len(f.without) > 0 {
		f.with = []string{"*"}
	}
	return f, nil
}

func (f *filter) none() bool { return len(f.with) == 0 }

func (f *filter) shows(name string) bool { return matches(f.with, name) && !matches(f.without, name) }

// matches reports whether a name matches one of the patterns. A slash in an interface name is an
// ordinary character.
func matches(patterns []string, name string) bool {
	name = strings.ReplaceAll(name, "/", "\x01")
	for _, pattern := range patterns {
		if ok, _ := path.Match(strings.ReplaceAll(pattern, "/", "\x01"), name); ok {
			return true
		}
	}
	return false
}
