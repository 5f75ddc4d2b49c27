package links

import (
	"sync"
	"time"

	"banyan/model"
	"banyan/tree"
)

// Variables for a link's traffic volume. Days are in UTC.
const (
	VariableBytesIn           = "bytes_in"
	VariableBytesOut          = "bytes_out"
	variableBytesInYesterday  = "bytes_in_yesterday"
	variableBytesOutYesterday = "bytes_out_yesterday"
	variableBytesPerDay       = "bytes_per_day"
)

var BytesVariables = []model.Variable{
	{Name: VariableBytesIn, Type: model.TypeInt64, Unit: "B", Description: "Bytes received today (UTC), including TLS and its handshakes but not TCP/IP headers."},
	{Name: VariableBytesOut, Type: model.TypeInt64, Unit: "B", Description: "Bytes sent today (UTC)."},
	{Name: variableBytesInYesterday, Type: model.TypeInt64, Unit: "B", Description: "Bytes received yesterday (UTC)."},
	{Name: variableBytesOutYesterday, Type: model.TypeInt64, Unit: "B", Description: "Bytes sent yesterday (UTC)."},
	{Name: variableBytesPerDay, Type: model.TypeInt64, Unit: "B", Description: "Estimated bytes per day in both directions, based on the last hour or the time since the node started."},
}

// dailyTraffic counts each link's bytes per day. The counts are stored only as published values,
// with the last values of all variables, so a crash loses up to ten minutes of them.
type dailyTraffic struct {
	read func(link string) (in, out uint64) // totals since the node started

	mu   sync.Mutex // guards days
	days map[string]*trafficDay
}

// trafficDay is one link's counts.
type trafficDay struct {
	day              model.Time // start of the current day
	in, out          uint64     // last result of read
	today, yesterday [2]uint64
	marks            []trafficMark // readings from the last hour, plus one older reading
}

// trafficMark is the total at one moment.
type trafficMark struct {
	at    model.Time
	total uint64
}

const (
	oneDay    = model.Time(24 * time.Hour)
	markEvery = model.Time(time.Minute)
	markKeep  = model.Time(time.Hour)
)

func newDailyTraffic(read func(string) (uint64, uint64)) *dailyTraffic {
	return &dailyTraffic{read: read, days: make(map[string]*trafficDay)}
}

// values returns a link's traffic variables. On first use it continues from the values published
// before the node started.
func (c *dailyTraffic) values(link *tree.Context, before func(name string) (model.Sample, bool), now model.Time) map[string]model.Value {
	c.mu.Lock()
	defer c.mu.Unlock()
	name := link.Path.Base()
	d := c.days[name]
	if d == nil {
		d = &trafficDay{day: now - now%oneDay}
		d.restore(before)
		c.days[name] = d
	}
	in, out := c.read(name)
	d.count(in, out, now)
	return map[string]model.Value{
		VariableBytesIn: bytesValue(d.today[0]), VariableBytesOut: bytesValue(d.today[1]),
		variableBytesInYesterday: bytesValue(d.yesterday[0]), variableBytesOutYesterday: bytesValue(d.yesterday[1]),
		variableBytesPerDay: bytesValue(d.perDay(now)),
	}
}

// trafficValues returns the traffic variables of a link's context.
func (l *Links) trafficValues(c *tree.Context) map[string]model.Value {
	return l.traffic.values(c, func(name string) (model.Sample, bool) {
		r, exists := l.Tree.Read(model.Address{Path: c.Path, Name: name})
		return r.Sample, exists
	}, model.TimeOf(l.Config.Now()))
}

func bytesValue(n uint64) model.Value { return model.Int64(int64(n)) }

// restore continues from values published before a restart, if they are from today or yesterday.
func (d *trafficDay) restore(before func(name string) (model.Sample, bool)) {
	for i, names := range [][2]string{{VariableBytesIn, variableBytesInYesterday}, {VariableBytesOut, variableBytesOutYesterday}} {
		today, exists := before(names[0])
		if !exists || today.Value.IsNone() {
			continue
		}
		switch yesterday, _ := before(names[1]); today.Source - today.Source%oneDay {
		case d.day:
			d.today[i] = uint64(max(0, today.Value.Int64()))
			if yesterday.Source >= d.day { // otherwise the stored value belongs to the day before yesterday
				d.yesterday[i] = uint64(max(0, yesterday.Value.Int64()))
			}
		case d.day - oneDay:
			d.yesterday[i] = uint64(max(0, today.Value.Int64()))
		}
	}
}

// count adds the bytes since the last call.
func (d *trafficDay) count(in, out uint64, now model.Time) {
	for now >= d.day+oneDay {
		d.yesterday, d.today = d.today, [2]uint64{}
		d.day += oneDay
	}
	d.today[0] += in - d.in
	d.today[1] += out - d.out
	d.in, d.out = in, out
	if n := len(d.marks); n == 0 || now >= d.marks[n-1].at+markEvery {
		d.marks = append(d.marks, trafficMark{now, in + out})
	}
	for len(d.marks) > 1 && d.marks[1].at <= now-markKeep {
		d.marks = d.marks[1:]
	}
}

// perDay extrapolates the last hour's traffic to a day.
func (d *trafficDay) perDay(now model.Time) uint64 {
	first := d.marks[0]
	if now-first.at < markEvery {
		return 0 // too little data yet
	}
	return uint64(float64(d.in+d.out-first.total) / float64(now-first.at) * float64(oneDay))
}
