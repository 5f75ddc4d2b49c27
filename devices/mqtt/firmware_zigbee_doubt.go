package mqtt

import (
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// receptionFields describe the latest radio reception. They change with any message, so a change in them
// says nothing about which values the device reported.
var receptionFields = []string{linkQuality, "last_seen", "elapsed"}

const (
	// reportWithin is how soon after an echo a device that has obeyed reports the same value.
	reportWithin = time.Minute
	// noteEchoes is the name of the note with a device's doubts that come from echoes.
	noteEchoes = "echoes"
)

// doubt is a value that only the gateway has shown, and that each of its messages repeats.
type doubt struct {
	value  string
	isEcho bool      // otherwise it is from the cache
	since  time.Time // zero if it is from an earlier run
}

// markUnconfirmed marks as stale the values in the batch that may come from Zigbee2MQTT's cache or from
// the echo of a command, rather than from the device. If such a value equals the current good value, it
// is dropped instead, so that the good value keeps its timestamp.
//
// Every message repeats the gateway's cache, including earlier echoes. Such a value therefore stays stale
// until it changes, or until the device reports it again; see isConfirmed.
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
	d.restoreDoubts()
	echoes := d.echoes()
	changesNothing := !changesExpected && !changesOthers && m.isLive()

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

		if known, had := d.doubts[field]; had && known.value != u.Value.String() {
			delete(d.doubts, field)
		}

		switch known, had := d.doubts[field]; {
		case isDoubted && isSame && d.isCurrent(u.Variable):
			continue
		case slices.Contains(receptionFields, field):
		case isExpected, mayBeEcho && hasChanged:
			d.doubts[field] = doubt{value: u.Value.String(), isEcho: true, since: time.Now()}
		case isDoubted && !had && !hasChanged:
			d.doubts[field] = doubt{value: u.Value.String()}
		case !isDoubted && had && d.isConfirmed(field, known, changesNothing):
			delete(d.doubts, field)
		}

		if _, stays := d.doubts[field]; isDoubted || stays {
			u.Quality = u.Quality.Worse(model.QualityStale)
		}
		if isDoubted && isSame {
			u.Source = last.Source // it is no reading
		}
		rest = append(rest, u)
	}
	d.batch = rest

	if now := d.echoes(); !maps.Equal(now, echoes) {
		devices.WriteNote(d.to, noteEchoes, now)
	}
}

// isConfirmed reports whether the current message is the device's own report of a doubted value. That is
// the answer to a request for it, or a message that changes nothing. An unchanged report of another value
// looks like the latter, so for an echo it counts only right after the command. A value from the cache
// was once reported, and a contact may never be asked for or change, so there it always counts.
func (d *discovered) isConfirmed(field string, known doubt, changesNothing bool) bool {
	isPrompt := time.Since(known.since) < reportWithin
	isOwnReport := changesNothing && (isPrompt || !known.isEcho)
	return d.zigbee.wasRequested(d.topic, field) || isOwnReport
}

// echoes returns the values that are only echoes, by field.
func (d *discovered) echoes() (values map[string]string) {
	for field, known := range d.doubts {
		if known.isEcho && values == nil {
			values = map[string]string{}
		}
		if known.isEcho {
			values[field] = known.value
		}
	}
	return values
}

// restoreDoubts reads the echoes of an earlier run or connection, once.
func (d *discovered) restoreDoubts() {
	if d.doubts != nil {
		return
	}
	var values map[string]string
	devices.ReadNote(d.to, noteEchoes, &values)
	d.doubts = map[string]doubt{}
	for field, value := range values {
		d.doubts[field] = doubt{value: value, isEcho: true}
	}
}

// noteRequest notes a message to DEVICE/get[/FIELD], upon which the gateway reads fields from the device.
func (z *zigbeeDevices) noteRequest(topic string, payload []byte) {
	device, rest, isRequest := strings.Cut(topic, "/get")
	if !isRequest || len(payload) > maxEchoedBytes || !z.isListed(device) {
		return
	}
	var fields []string
	if field, named := strings.CutPrefix(rest, "/"); named && field != "" {
		fields = []string{field}
	} else if rest == "" {
		fields = slices.Collect(maps.Keys(membersOf(payload)))
	}

	z.mu.Lock()
	defer z.mu.Unlock()
	maps.DeleteFunc(z.requests, func(_ string, r readRequest) bool { return time.Now().After(r.until) })
	if z.requests == nil {
		z.requests = map[string]readRequest{}
	}
	z.requests[device] = readRequest{fields, time.Now().Add(echoWithin)}
}

// readRequest is the latest request for a device's fields.
type readRequest struct {
	fields []string // prefixes
	until  time.Time
}

func (z *zigbeeDevices) wasRequested(topic, field string) bool {
	z.mu.RLock()
	defer z.mu.RUnlock()
	r := z.requests[topic]
	return time.Now().Before(r.until) && beginsWithAny(field, r.fields)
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
