package mqtt

import (
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
)

// receptionFields describe the radio's latest reception, so their change does not show what was reported.
var receptionFields = []string{linkQuality, "last_seen", "elapsed"}

// doubtUnconfirmed makes the batch's unconfirmed values stale. One that repeats a good value is dropped,
// which leaves that value its time.
//
// Every message repeats the gateway's cache, and with it earlier echoes. So an echoed value stays stale until
// it changes, or a message changes nothing, which is how the device's report of the same value looks.
func (d *discovered) doubtUnconfirmed(m *message) {
	if d.zigbee == nil || m.replayed || !d.zigbee.isListed(d.topic) {
		return
	}
	hasLinkQuality := slices.ContainsFunc(d.batch, func(u devices.Update) bool {
		return u.Variable == d.index[linkQuality] && !u.Value.IsNone()
	})
	expected, isCache := d.zigbee.expected(d.topic, d.heard.Std(), hasLinkQuality)
	changesExpected, changesOthers := d.changes(expected)
	mayBeEcho := expected != nil && (changesExpected || !changesOthers)
	if mayBeEcho && m.isLive() {
		d.zigbee.countEcho(d.topic, d.showsValuesOf)
	}
	if d.echoed == nil {
		d.echoed = map[int]bool{}
	}

	rest := d.batch[:0]
	for _, u := range d.batch {
		field, last := d.pointerOf(u.Variable), d.last[u.Variable]
		isSame := last.Value.Equal(u.Value)
		hasChanged := !isSame && last.Source != 0
		isNewReception := hasChanged && slices.Contains(receptionFields, field)
		isExpected := beginsWithAny(field, expected)
		isInEcho := !isNewReception && (mayBeEcho || isExpected)
		isDoubted := isCache || isInEcho

		switch {
		case isDoubted && isSame && d.isCurrent(u.Variable):
			continue
		case isDoubted:
			isEchoed := isExpected || mayBeEcho && hasChanged
			d.echoed[u.Variable] = d.echoed[u.Variable] || isEchoed && !slices.Contains(receptionFields, field)
		case !isSame, !changesExpected && !changesOthers && m.isLive():
			delete(d.echoed, u.Variable)
		}
		if isDoubted || d.echoed[u.Variable] {
			u.Quality = u.Quality.Worse(model.QualityStale)
		}
		rest = append(rest, u)
	}
	d.batch = rest
}

// changes reports whether the batch changes fields that begin in these ways, and whether it changes others.
func (d *discovered) changes(prefixes []string) (these, others bool) {
	for _, u := range d.batch {
		switch field := d.pointerOf(u.Variable); {
		case d.last[u.Variable].Value.Equal(u.Value), slices.Contains(receptionFields, field):
		case beginsWithAny(field, prefixes):
			these = true
		default:
			others = true
		}
	}
	return these, others
}

// showsValuesOf reports whether no field of the batch differs from the command of an echo.
func (d *discovered) showsValuesOf(e echo) bool {
	return !slices.ContainsFunc(d.batch, func(u devices.Update) bool {
		word, isSet := e.values[d.pointerOf(u.Variable)]
		return isSet && !strings.EqualFold(word, u.Value.String())
	})
}
