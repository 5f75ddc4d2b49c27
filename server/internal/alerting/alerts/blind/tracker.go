package blind

import (
	"cmp"
	"math"
	"time"

	"banyan/devices"
	"banyan/internal/liveness"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
)

// unwatchedAfter is how long an existing variable may be left out of scans before it counts as no
// longer watched.
const unwatchedAfter = 2 * time.Minute

// replayWithin is how soon after connecting a broker has sent its retained messages.
const replayWithin = 15 * time.Second

// settleFor is how long a value that was bad must stay good to count as recovered. A loose probe
// can be good for moments.
const settleFor = 15 * time.Second

// Causes of blindness that do not come from a quality.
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

	seenScan   uint64 // the last scan that included it
	quality    model.Quality
	fault      string
	unfit      bool
	missingFor bool
	pending    bool
	behindAt   model.Time // when Behind was last down
	goodSince  model.Time // 0 unless the latest scan found it good

	state    liveness.State
	advanced model.Time    // up to when its time is counted
	unseen   time.Duration // how long it has been left out of scans, although it exists
	present  bool          // it has existed since its source last changed its state
	seeding  bool
	outdated bool // history was imported after its seeding began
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
	// Told is the reported cause of blindness. It is set until the value recovers or its loss is
	// accepted.
	Told string `json:"told,omitempty"`
}

func (t *tracker) isOutage() bool { return t == t.group.equipment.outage }

// isReported reports whether a finding names the value. A model's source shows through that model.
func (t *tracker) isReported() bool { return t.Told != "" && !t.group.ofModel }

// advance counts the time since the last call, in the state that the latest scan found.
func (t *tracker) advance(now model.Time) time.Duration {
	passed := min(max(time.Duration(now-t.advanced), 0), maxStep)
	t.Pass(passed, t.state)
	t.advanced = now
	return passed
}

// sample counts a good sample as a report, unless it repeats the last one, as after a link
// reconnects.
func (m *Monitor) sample(t *tracker, now model.Time, s model.Sample) {
	if t.Rhythm == nil || s.Source == t.Source {
		return
	}
	if s.Quality.Level != model.Good && !t.isSignOfLife(now, s) {
		return
	}
	if !t.WasGood && (t.unfit || isNaN(s.Value.Type(), s.Value.Bits())) {
		return
	}

	t.advance(now)
	t.Source = s.Source
	digest := liveness.Digest(s.Value)
	unchanged := digest == t.Last
	if unchanged && t.Silence.Length >= replayWithin && m.mayReplay(t.group.equipment, now) {
		return
	}
	t.Rhythm.Numeric = liveness.IsNumber(s.Value.Type())
	t.Report(unchanged)
	t.Last = digest
}

// isSignOfLife reports whether a stale value has just come in a message of an MQTT device, as when a
// Zigbee gateway adds its cache to another report. A change would arrive as good, so the limit is not blind.
func (t *tracker) isSignOfLife(now model.Time, s model.Sample) bool {
	q := t.group.equipment
	isOfMQTT := q.subject != q.source
	isRecent := s.Source > t.Source && time.Duration(now-s.Source) < time.Minute
	isOnlyDoubted := t.WasGood && s.Quality == model.QualityStale
	return isOfMQTT && isRecent && isOnlyDoubted
}

// mayReplay reports whether a source is connecting to its broker, which then sends the retained
// message of a dead sensor too.
func (m *Monitor) mayReplay(q *equipment, now model.Time) bool {
	if source, there := m.Tree.Lookup(q.source); !there || source.Schema.Kind != "mqtt" {
		return false
	}
	state := m.Variable(q.source, devices.VariableState).Text()
	return state != devices.StateOK || time.Duration(now-m.Variable(q.source, devices.VariableStateSince).Time()) < replayWithin
}

func isNaN(t model.Type, bits uint64) bool {
	return t == model.TypeFloat64 && math.IsNaN(math.Float64frombits(bits))
}

// observation is the state of a value in one scan. The zero value means that it was not observed.
type observation struct {
	state  liveness.State
	cause  string // why it is Broken
	forget bool
	ended  bool // by its sender
}

var forget = observation{forget: true}

func broken(cause string) observation { return observation{state: liveness.Broken, cause: cause} }

// observe classifies a tracked value.
func (m *Monitor) observe(t *tracker, c *condition) observation {
	g, seen := t.group, t.seenScan == m.scan
	isAbsent := g.series && t.quality == devices.QualityAbsent
	isReceived := g.series && g.equipment.pushes
	switch {
	case !seen && !m.Selects(g.definition, t.at):
		return forget
	case !c.answers:
		return observation{}
	case !seen:
		return m.observeUnseen(t)

	case t.pending:
		return observation{}
	case t.fault != "":
		return broken(t.fault)
	case t.quality.Level == model.Good:
		return observation{state: liveness.Alive}

	// The other series of a wildcard go on.
	case g.comesAndGoes() && g.aliveScan == m.scan:
		return forget
	case isReceived && (isAbsent || m.wasEnded(t, c)):
		return observation{ended: true}
	case isAbsent:
		return g.gone()

	case t.missingFor, c.expiry > 0 && m.AwaitsReport(t.at, m.now):
		return observation{}
	}
	return m.observeQuality(t)
}

// observeQuality classifies a value that is not good.
func (m *Monitor) observeQuality(t *tracker) observation {
	q, quality := t.group.equipment, t.quality
	awaitsReport := quality == model.QualityStale || quality == model.QualityNotRead && !m.wasReported(t.at)

	switch {
	case q.pushes && awaitsReport:
		return observation{state: liveness.Waiting}
	case quality.Reason == model.ReasonParent && !m.isModel(q.source):
		return observation{}

	// A limit still judges the result of a model that only lacks some of its data.
	case quality == model.Quality{Level: model.Uncertain} && m.isModel(q.source):
		return observation{}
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

// observeUnseen classifies a value that its limit selects, but that this scan did not include.
func (m *Monitor) observeUnseen(t *tracker) observation {
	g := t.group
	r, exists := m.Tree.Read(t.at)
	c, hasContext := m.Tree.Lookup(t.at.Path)
	isPolledSeries := g.series && hasContext && c.Schema.Kind != archive.KindReceived
	isAbsent := isPolledSeries && r.Sample.Quality == devices.QualityAbsent
	wasRemoved := !hasContext && (t.present || g.series)

	switch {
	case exists && !isAbsent:
		return observation{forget: t.unseen > unwatchedAfter}

	// The loss of a check's part has an alert of its own.
	case g.check != "", !t.WasGood:
		return forget
	case g.wildcard && g.aliveScan == m.scan:
		return forget

		// Only a user or a retention removes what a running source has received.
	case g.equipment.pushes && wasRemoved:
		return forget
	case g.equipment.pushes && !t.present:
		return observation{state: liveness.Waiting}
	}
	return g.gone()
}

// gone returns the observation for a vanished value, which may represent all below a wildcard.
func (g *group) gone() observation {
	if g.wildcard && g.several {
		return broken(causeAllGone)
	}
	return broken(causeGone)
}

// debounce delays the end of a bad episode until the value has stayed good for settleFor.
func (t *tracker) debounce(s observation, now model.Time) observation {
	if s.state != liveness.Alive || t.isOutage() {
		t.goodSince = 0
		return s
	}
	t.goodSince = cmp.Or(t.goodSince, now)
	if t.Bad.Length > 0 && time.Duration(now-t.goodSince) < settleFor {
		return observation{}
	}
	return s
}

// allowance returns how long the tracker's current fault or silence has lasted, how long it is
// allowed to last, and its cause. allowed is 0 if there is no limit.
func (t *tracker) allowance(s observation, c *condition) (length, allowed time.Duration, cause string) {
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

// hasRecovered reports whether a value that was found blind can be judged again.
func (t *tracker) hasRecovered() bool {
	hasReported := t.Rhythm == nil || t.Told != causeSilent || t.Silence.Length < Grace
	return t.state == liveness.Alive && hasReported
}
