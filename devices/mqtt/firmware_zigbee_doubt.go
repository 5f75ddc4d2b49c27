package mqtt

import (
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
)

// receptionFields describe the latest radio reception. They change with any message, so a change in them
// says nothing about which values the device reported.
var receptionFields = []string{linkQuality, "last_seen", "elapsed"}

// markUnconfirmed marks as stale the values in the batch that may come from Zigbee2MQTT's cache or from
// the echo of a command, rather than from the device. If such a value equals the current good value, it
// is dropped instead, so that the good value keeps its timestamp.
//
// Every message repeats the gateway's cache, including earlier echoes. An echoed value therefore stays
// stale until it changes, or until a message changes nothing at all, which is what happens when the
// device itself reports the same value.
func (d *discovered) markUnconfirmed(m *message) {
	if d.zigbee == nil || m.replayed || !d.zigbee.isListed(d.topic) {
		return
	}
	hasLinkQuality := slices.ContainsFunc(d.batch, func(u devices.Update) bool {
		return u.Variable == d.index[linkQuality] && !u.Value.IsNone()
	})
	expected, isCache := d.zigbee.expected(d.topic, d.lastMessageAt.Std(), hasLinkQuality)
	changesExpected, changesOthers := d.changes(expected)
	mayBeEcho := expected != nil && (changesExpected || !changesOthers)
	if mayBeEcho && m.isLive() {
		d.zigbee.consumeEcho(d.topic, d.showsValuesOf)
	}
	if d.echoed == nil {
		d.echoed = map[int]bool{}
	}

	rest := d.batch[:0]
	for _, u := range d.batch {
		field := d.pointerOf(u.Variable)
		last := d.last[u.Variable]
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

// changes reports whether the batch changes any field with one of the prefixes, and any other field.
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

// showsValuesOf reports whether the batch agrees with all values of the command that caused an echo.
func (d *discovered) showsValuesOf(e echo) bool {
	return !slices.ContainsFunc(d.batch, func(u devices.Update) bool {
		word, isSet := e.values[d.pointerOf(u.Variable)]
		return isSet && !strings.EqualFold(word, u.Value.String())
	})
}
