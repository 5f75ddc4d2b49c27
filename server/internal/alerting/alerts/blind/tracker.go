package blind

import (
	"cmp"
	"hash/crc32"
	"math"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/liveness"
	"banyan/server/internal/timeseries/history/archive"
)

// unwatchedAfter is how long a variable that exists may go unseen before its limit counts as having let go of it.
const unwatchedAfter = 2 * time.Minute

// replayWithin is how soon after connecting a broker has sent its retained messages.
const replayWithin = 15 * time.Second

// settleFor is how long a value that was bad must be good again. A loose probe is so for moments.
const settleFor = 15 * time.Second

// The causes that no quality gives.
const (
	causeGone    = "is gone"
	causeAllGone = "is gone, as are the others that the limit watches there"
	causeSilent  = "has stopped reporting"
)

var causeOfReason = map[model.Reason]string{
	model.ReasonStale:       "is stale",
	model.ReasonNoReply:     "gets no response",
	model.ReasonRange:       "is invalid or out of range",
	model.ReasonNotSet:      "is not configured",
	model.ReasonNotRead:     "has no value",
	model.ReasonDisabled:    "is out of service",
	model.ReasonFailed:      "cannot be read",
	model.ReasonUnsupported: "has no reading",
}

// tracker follows one value for one limit.
type tracker struct {
	memo
	group *group
	at    model.Address

	seen       uint64 // the last look that showed it
	quality    model.Quality
	fault      string
	unfit      bool
	missingFor bool
	pending    bool
	behindAt   model.Time // when Behind was last down
	goodSince  model.Time // 0 unless the latest look found it good

	state    liveness.State
	advanced model.Time    // up to when its time is counted
	unseen   time.Duration // for how long no look has shown it, although it exists
	present  bool          // it has existed since its source last changed its state
	seeding  bool
	dropped  bool

	key   string // of its record; empty if it has none
	saved stage
}

// memo is the part of a tracker that is stored.
type memo struct {
	liveness.Value
	Source model.Time `json:"source,omitempty"` // of its latest report
	Last   uint64     `json:"last,omitempty"`   // a digest of that report's value
	Behind model.Path `json:"behind,omitzero"`  // as in Input
	Seeded bool       `json:"seeded,omitempty"` // its history has been read
	// Told is why its limit is blind, from the finding until the value is back or its loss is accepted.
	Told string `json:"told,omitempty"`
}

func (t *tracker) isOutage() bool { return t == t.group.of.outage }

// isReported reports whether a finding names the value. A model's source shows through that model.
func (t *tracker) isReported() bool { return t.Told != "" && !t.group.ofModel }

// advance counts the time since the last call, in the state that the latest look found.
func (t *tracker) advance(now model.Time) time.Duration {
	passed := min(max(time.Duration(now-t.advanced), 0), maxStep)
	t.Pass(passed, t.state)
	t.advanced = now
	return passed
}

// sample counts a good sample as a report, unless it is the last one again, as after a link's return.
func (m *Monitor) sample(t *tracker, now model.Time, s model.Sample) {
	if t.Rhythm == nil || s.Quality.Level != model.Good || s.Source == t.Source {
		return
	}
	if !t.WasGood && (t.unfit || isNaN(s.Value.Type(), s.Value.Bits())) {
		return
	}

	t.advance(now)
	t.Source = s.Source
	digest := s.Value.Bits() ^ uint64(crc32.ChecksumIEEE([]byte(s.Value.Text())))
	unchanged := digest == t.Last
	if unchanged && t.Silence.Length >= replayWithin && m.mayReplay(t.group.of, now) {
		return
	}
	t.Rhythm.Numeric = isNumber(s.Value.Type())
	t.Report(unchanged)
	t.Last = digest
}

// mayReplay reports whether a source is connecting to its broker, which then sends the retained message of a dead sensor too.
func (m *Monitor) mayReplay(q *equipment, now model.Time) bool {
	if source, there := m.Tree.Lookup(q.source); !there || source.Schema.Kind != "mqtt" {
		return false
	}
	state := m.Variable(q.source, devices.VariableState).Text()
	return state != devices.StateOK || time.Duration(now-m.Variable(q.source, devices.VariableStateSince).Time()) < replayWithin
}

func isNumber(t model.Type) bool { return t == model.TypeFloat64 || t == model.TypeInt64 }

func isNaN(t model.Type, bits uint64) bool {
	return t == model.TypeFloat64 && math.IsNaN(math.Float64frombits(bits))
}

// sighting is what one look finds of a value.
type sighting struct {
	state  liveness.State
	cause  string // why it is Broken
	forget bool
	ended  bool // by its sender
}

var forget = sighting{forget: true}

func broken(cause string) sighting { return sighting{state: liveness.Broken, cause: cause} }

// sight classifies a tracked value.
func (m *Monitor) sight(t *tracker, c *condition) sighting {
	g, seen := t.group, t.seen == m.look
	isAbsent := g.series && t.quality == devices.QualityAbsent
	isReceived := g.series && g.of.pushes
	switch {
	case !seen && !m.Selects(g.definition, t.at):
		return forget
	case !c.answers:
		return sighting{}
	case !seen:
		return m.sightUnseen(t)

	case t.pending:
		return sighting{}
	case t.fault != "":
		return broken(t.fault)
	case t.quality.Level == model.Good:
		return sighting{state: liveness.Alive}

	// The other series of a wildcard go on.
	case g.comesAndGoes() && g.alive == m.look:
		return forget
	case isReceived && (isAbsent || m.wasEnded(t, c)):
		return sighting{ended: true}
	case isAbsent:
		return g.gone()

	case t.missingFor, c.expiry > 0 && m.AwaitsReport(t.at, m.now):
		return sighting{}
	}
	return m.sightOfQuality(t)
}

// sightOfQuality classifies a value that is not good.
func (m *Monitor) sightOfQuality(t *tracker) sighting {
	q, quality := t.group.of, t.quality
	awaitsReport := quality == model.QualityStale || quality == model.QualityNotRead && !m.wasReported(t.at)

	switch {
	case q.pushes && awaitsReport:
		return sighting{state: liveness.Waiting}
	case quality.Reason == model.ReasonParent && !m.isModel(q.source):
		return sighting{}

	// A limit still judges the result of a model that only lacks some of its data.
	case quality == model.Quality{Level: model.Uncertain} && m.isModel(q.source):
		return sighting{}
	}
	return broken(cmp.Or(causeOfReason[quality.Reason], "is "+quality.String()))
}

// wasReported reports whether a variable has had a sample since it was made. A report without a value,
// like Sparkplug's null or a text in place of a number, has the same quality as none.
func (m *Monitor) wasReported(at model.Address) bool {
	r, _ := m.Tree.Read(at)
	return r.Sample.Source != 0
}

// wasEnded reports whether a received series turned stale before its last sample could expire, which
// only its sender's stale marker does.
func (m *Monitor) wasEnded(t *tracker, c *condition) bool {
	r, _ := m.Tree.Read(t.at)
	age := time.Duration(r.Sample.Owner - r.Sample.Source)
	return t.state == liveness.Alive && t.quality == model.QualityStale && age < c.hold
}

// sightUnseen classifies a value that its limit selects, but that this look has not shown.
func (m *Monitor) sightUnseen(t *tracker) sighting {
	g := t.group
	r, exists := m.Tree.Read(t.at)
	c, hasContext := m.Tree.Lookup(t.at.Path)
	isPolledSeries := g.series && hasContext && c.Schema.Kind != archive.KindReceived
	isAbsent := isPolledSeries && r.Sample.Quality == devices.QualityAbsent
	wasRemoved := !hasContext && (t.present || g.series)

	switch {
	case exists && !isAbsent:
		return sighting{forget: t.unseen > unwatchedAfter}

	// The loss of a check's part has an alert of its own.
	case g.check != "", !t.WasGood:
		return forget
	case g.wildcard && g.alive == m.look:
		return forget

		// Only a user or a retention removes what a running source has received.
	case g.of.pushes && wasRemoved:
		return forget
	case g.of.pushes && !t.present:
		return sighting{state: liveness.Waiting}
	}
	return g.gone()
}

// gone is the sighting of a vanished value, which may stand for all below a wildcard.
func (g *group) gone() sighting {
	if g.wildcard && g.several {
		return broken(causeAllGone)
	}
	return broken(causeGone)
}

// settle holds back the end of a bad episode until the value has stayed good.
func (t *tracker) settle(s sighting, now model.Time) sighting {
	if s.state != liveness.Alive || t.isOutage() {
		t.goodSince = 0
		return s
	}
	t.goodSince = cmp.Or(t.goodSince, now)
	if t.Bad.Length > 0 && time.Duration(now-t.goodSince) < settleFor {
		return sighting{}
	}
	return s
}

// allowance returns how long the tracker's present episode has lasted, how long it may, and its cause.
// It may last for ever if that is 0.
func (t *tracker) allowance(s sighting, c *condition) (length, allowed time.Duration, cause string) {
	switch {
	case s.state == liveness.Broken && t.Rhythm != nil:
		return t.Bad.Length, t.AllowedBad(max(c.grace, t.Rhythm.Period()*5/2)), s.cause
	case s.state == liveness.Broken:
		return t.Bad.Length, t.AllowedBad(c.grace), s.cause
	case t.Rhythm == nil, t.missingFor, t.Silence.Length < time.Minute:
		return 0, 0, ""
	case c.expiry > 0 && s.state == liveness.Waiting:
		return t.Silence.Length, t.AllowedSilence(c.expiry + Grace), causeSilent
	case c.expiry > 0: // it has not expired, as outside the working hours of a job
		return 0, 0, ""
	}
	return t.Silence.Length, t.AllowedSilence(0), causeSilent
}

// accept declares that the value is gone, until it is good again.
func (t *tracker) accept() {
	t.Accept()
	t.Told = ""
	t.Seeded = true // or its history would bring it back
}

// isBack reports whether a value that was found blind can be judged again.
func (t *tracker) isBack() bool {
	hasReported := t.Rhythm == nil || t.Told != causeSilent || t.Silence.Length < Grace
	return t.state == liveness.Alive && hasReported
}
