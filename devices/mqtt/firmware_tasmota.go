package mqtt

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"banyan/model"
)

// tasmota is a topic such as tele/plug/SENSOR or plug/stat/RESULT. See the pages MQTT, Commands and
// DeepSleep of tasmota.github.io/docs.
type tasmota struct {
	device []string // the levels before the last
	prefix int      // which of them is tele or stat
	leaf   string
}

func tasmotaOf(levels []string) (tasmota, bool) {
	last := len(levels) - 1
	t := tasmota{device: levels[:last], leaf: levels[last]}
	t.prefix = slices.IndexFunc(t.device, func(level string) bool { return level == "tele" || level == "stat" })
	return t, last > 1 && t.prefix >= 0 && t.leaf == strings.ToUpper(t.leaf)
}

// under returns the device's levels with another prefix.
func (t tasmota) under(prefix string) []string {
	levels := slices.Clone(t.device)
	levels[t.prefix] = prefix
	return levels
}

func withoutNumber(name string) string { return strings.TrimRight(name, "0123456789") }

func (tasmota) sleeps(message []jsonField) time.Duration {
	now := time.Now()
	if clock := valueAt(message, "DeepSleep/DeepSleep"); clock.Type() == model.TypeFloat64 {
		now = time.Unix(int64(clock.Float64()), 0) // both are in the device's local time
	}

	for _, field := range []string{"DeepSleep/Wakeup", "DeepSleep/Epoch"} {
		if wakes := valueAt(message, field); wakes.Type() == model.TypeFloat64 {
			if period := time.Unix(int64(wakes.Float64()), 0).Sub(now); period > 0 {
				return period
			}
			return defaultSleep // its clock is wrong
		}
	}
	return 0
}

// withdrawMissing withdraws the values of probes that a periodic report no longer has. Events, such as a
// card at a reader or a radio sensor's message, use the same topic and withdraw nothing.
func (t tasmota) withdrawMissing(d *discovered) {
	if t.leaf != "SENSOR" {
		return
	}
	d.missedReports = 0
	isNested := func(f jsonField) bool { return bytes.ContainsRune(f.pointer, '/') }
	isMeasured := func(f jsonField) bool { return t.periodicUnit(string(f.pointer), d.fields) != "" }
	isRelayed := func(f jsonField) bool { return bytes.HasSuffix(f.pointer, []byte("/RSSI")) }
	isEvent := slices.ContainsFunc(d.fields, isNested) && !slices.ContainsFunc(d.fields, isMeasured)
	// PowerDelta and the power limits send ENERGY alone, and without the Period that periodic reports have.
	hasEnergy := !valueAt(d.fields, "ENERGY/Total").IsNone()
	isPowerChange := hasEnergy && d.index["ENERGY/Period"] > 0 && valueAt(d.fields, "ENERGY/Period").IsNone()
	if isEvent || isPowerChange || slices.ContainsFunc(d.fields, isRelayed) {
		return
	}

	for i := 1; i < len(d.variables); i++ {
		probe, _, isInProbe := strings.Cut(d.fieldOf(i), "/")
		ofProbe := func(f jsonField) bool { return bytes.HasPrefix(f.pointer, []byte(probe+"/")) }
		isWired := isInProbe && probe != "ZbReceived" && d.index[probe+"/RSSI"] == 0
		if isWired && !slices.ContainsFunc(d.fields, ofProbe) {
			d.withdraw(i)
		}
	}
}

// A device whose only probe is gone sends STATE without SENSOR. Switching an output can also send STATE,
// so the values become stale only after both limits: missed reports, and two default periods of silence.
const (
	maxMissedReports = 2
	maxSensorSilence = 10 * time.Minute
)

// affectSibling applies the effect of a message on this topic to d, another topic of the same device.
func (t tasmota) affectSibling(d *discovered, reported presence) {
	other, _ := d.firmware.(tasmota)
	switch {
	case t.leaf == "LWT" && reported == presenceOnline: // it announces each sleep anew
		d.member.sleeps.Store(0)
	case t.leaf == "STATE" && other.leaf == "SENSOR":
		d.missedReports++
		if d.missedReports > maxMissedReports && time.Since(d.lastMessageAt.Std()) > maxSensorSilence {
			d.missedReports = 0
			d.mark(model.QualityStale)
		}
	}
}
