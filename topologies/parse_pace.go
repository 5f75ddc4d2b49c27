package topologies

import (
	"strconv"
	"time"

	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/server"

	"go.yaml.in/yaml/v4"
)

// everySample is the default update rate.
var everySample = Pace{Interval: "live"}

// pace reads a mount's interval or deadband.
func (p *parser) pace(e yamlfile.Entry, to *Pace) {
	text, ok := p.Text(e.Value, "the "+e.Name)
	if !ok {
		return
	}
	read := *to
	if e.Name == "interval" {
		read.Interval = text
	} else {
		number, err := strconv.ParseFloat(text, 64)
		if err != nil {
			p.Add(yamlfile.MarkOf(e.Value), typeHint(model.TypeFloat64)+", like 0.5", "the deadband is %.80q", text)
			return
		}
		read.Deadband = number
	}
	if err := server.CheckPace(read.Interval, read.Deadband); err != nil {
		p.reportRefused(e.Value, "write live, never or a time like 10m as the interval, and 0 or more as the deadband", err)
		return
	}
	*to = read
}

// heartbeat reads the heartbeat interval.
func (p *parser) heartbeat(n *yaml.Node) time.Duration {
	text, ok := p.Text(n, "the beat")
	if !ok {
		return 0
	}
	beat, err := model.ParseDuration(text)
	if err != nil {
		p.Add(yamlfile.MarkOf(n), "write it like 10s or 1m", "the beat is %.80q", text)
		return 0
	}
	if err := server.CheckBeat(beat); err != nil {
		p.reportRefused(n, "write it like 10s or 1m: a cut is noticed after two", err)
		return 0
	}
	return beat
}

// reportRefused reports a setting that a node would refuse.
func (p *parser) reportRefused(n *yaml.Node, hint string, err error) {
	_, text := refusedSetting(err)
	p.Add(yamlfile.MarkOf(n), hint, "%s", text)
}
