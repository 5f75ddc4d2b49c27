package mapping

import (
	"cmp"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"

	"github.com/theory/jsonpath"
)

// Profiles is where a driver finds device profiles.
type Profiles interface {
	Profile(kind, name string) (*profiles.Profile, error)
}

// Find returns the profile that a device's setting names.
func Find(in Profiles, kind, name string) (*profiles.Profile, error) {
	if in == nil {
		return nil, devices.BadSetting(devices.SettingProfile, "this node has no profiles")
	}
	p, err := in.Profile(kind, name)
	if err != nil {
		return nil, &model.Error{Kind: model.KindInvalid, Name: devices.SettingProfile, Err: err}
	}
	return p, nil
}

// Keys are what a driver has read from a point of a profile.
type Keys struct {
	Key     string // key of the messages that carry the point; empty for all messages
	Path    string
	Series  string
	NoValue []string
	Expire  time.Duration
}

// Mapped is a point that a View reads.
type Mapped struct {
	Point
	Key    string
	expire time.Duration
}

func (p *Mapped) isIn(key string) bool { return p.Key == "" || p.Key == key }

// layout is what a profile means to a View.
type layout struct {
	points []*Mapped
	format Format
	time   *Point // the message's own timestamp; nil if it has none
}

// Check reads a profile for a View. keys decodes the driver's own keys of each point.
func Check(p *profiles.Profile, keys func(*profiles.Point) Keys) {
	var options struct {
		Format   string `profile:"format"`
		Complete string `profile:"complete"`
		Time     string `profile:"time"`
		Timezone string `profile:"timezone"`
	}
	p.Options.Decode(&options)
	zone := checkZone(p, options.Timezone)
	format := CheckFormat(&p.Options, options.Format)
	complete := CheckComplete(&p.Options, options.Complete)
	l := &layout{format: format, time: cmp.Or(CheckTime(&p.Options, options.Time, zone), format.Stamp(zone))}
	for i := range p.Points {
		point := &p.Points[i]
		k := keys(point)
		if point.Type == model.TypeNone {
			point.Type = model.TypeFloat64
		}
		switch {
		case point.Rate:
			point.Source.Fault("rate", "leave it out", "this driver computes no rates")
		case point.Type == model.TypeBytes && k.Path != "":
			point.Source.Fault("type", "leave path out", "only a whole payload can be read as bytes")
		case k.Expire < 0:
			point.Source.Fault("expire", "write a duration, like 10m", "it is negative")
		}
		mapped := &Mapped{Point{Point: point, Path: CheckPath(&point.Source, "path", k.Path), NoValue: k.NoValue, Zone: zone}, k.Key, k.Expire}
		mapped.Complete = complete
		mapped.CheckSeries(k.Series, format)
		l.points = append(l.points, mapped)
	}
	RefuseTables(p)
	p.Driver = l
}

// RefuseTables is for the Check of a driver that has no tables.
func RefuseTables(p *profiles.Profile) {
	for i := range p.Tables {
		p.Tables[i].Source.Fault("columns", "use points", "the %s driver has no tables", p.Kind)
	}
}

// CheckPath parses the JSONPath in a key of a profile. It returns nil if there is none.
func CheckPath(source *profiles.Source, key, text string) *jsonpath.Path {
	if text == "" {
		return nil
	}
	path, err := jsonpath.Parse(text)
	if err != nil {
		source.Fault(key, "write a JSONPath, like $.temperature or $.values[0]", "%v", err)
	}
	return path
}
