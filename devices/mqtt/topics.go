package mqtt

import (
	"cmp"
	"strings"
	"time"
	"unicode/utf8"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/internal/text/charset"
	"banyan/internal/text/clip"
	"banyan/model"
)

// topics is the view without a profile: a context for each topic level, with its last message.
type topics struct {
	wanted    []string
	maxTopics int

	topicCount int // how many topics have had a message
	roots      map[string]*level
	rootNamer  devices.Namer
	folder
}

// folder is where a view keeps its contexts, below the device.
type folder struct {
	to devices.Publisher // publisher for the current connection; nil until first needed
}

const topicsFolder = "topics"

func (f *folder) place(publish devices.Publisher) (devices.Publisher, error) {
	var err error
	if f.to == nil {
		f.to, err = publish.Child(topicsFolder, "Topics", devices.FolderSchema)
	}
	return f.to, err
}

// level is one level of topics.
type level struct {
	name       string
	segment    string
	hasMessage bool              // a message has arrived on this level, so it is a topic and not just a folder
	to         devices.Publisher // publisher for the current connection
	below      map[string]*level
	namer      devices.Namer // names the topic levels below this one
	namedBy    *devices.Namer
	last       []devices.Update
}

// The variables of a topic.
const (
	topicText = iota
	topicNumber
	topicRetained
)

var topicSchema = &model.Schema{
	Kind: Kind + ".topic", Description: "A topic; the label is its last level.",
	Variables: []model.Variable{
		topicText:     {Name: "text", Type: model.TypeString, Description: "Payload of the last message, as text, up to 16 KiB."},
		topicNumber:   {Name: "number", Type: model.TypeFloat64, Description: "The payload as a number, if it is one."},
		topicRetained: {Name: "retained", Type: model.TypeBool, Description: "Whether it was a retained message."},
	},
}

func newTopics(text string, limit int) (*topics, error) {
	t := &topics{maxTopics: limit, roots: map[string]*level{}}
	for f := range strings.SplitSeq(text, ",") {
		f = strings.TrimSpace(f)
		if err := checkFilter(f); err != nil {
			return nil, devices.BadSetting("topics", "%v", err)
		}
		if t.wanted = append(t.wanted, f); len(t.wanted) > maxFilters {
			return nil, devices.BadSetting("topics", "more than %d filters are given", maxFilters)
		}
	}
	return t, nil
}

func (t *topics) filters() []string { return t.wanted }

// begin republishes earlier values as stale, because they may have changed while there was no
// connection. The broker resends retained messages at once.
func (t *topics) begin(publish devices.Publisher) {
	t.folder = folder{}
	for _, l := range t.roots {
		l.renew()
	}
	if to, err := t.place(publish); err == nil {
		t.rootNamer.Restore(to)
		for _, l := range t.roots {
			l.stale(to)
		}
	}
}

func (l *level) renew() {
	l.to = nil
	for _, below := range l.below {
		below.renew()
	}
}

func (l *level) stale(above devices.Publisher) {
	to, err := l.place(above)
	if err != nil {
		return
	}
	if l.hasMessage {
		to.Publish(marked(l.last, model.QualityStale))
	}
	for _, below := range l.below {
		below.stale(to)
	}
}

// marked returns a copy of readings, with q in place of any better quality.
func marked(readings []devices.Update, q model.Quality) []devices.Update {
	list := make([]devices.Update, len(readings))
	for i, u := range readings {
		list[i] = u
		if u.Quality.Level < q.Level {
			list[i].Quality = q
		}
	}
	return list
}

const maxLevels = 32 // deeper topics are refused: a path has at most 64 segments

func (t *topics) handle(publish devices.Publisher, m message, _ func(outgoing)) outcome {
	names := strings.Split(m.topic, "/")
	if len(names) > maxLevels {
		return refused
	}
	at, err := t.place(publish)
	if err != nil {
		return refused
	}
	l, known := t.find(names)
	if !known {
		return leftOut
	}
	for i := range l {
		if at, err = l[i].place(at); err != nil {
			return refused
		}
	}
	last := l[len(l)-1]
	if !last.hasMessage {
		t.topicCount++
		last.hasMessage = true
		// A level that was only a folder becomes a topic.
		last.to = nil
		above := t.to
		if len(l) > 1 {
			above = l[len(l)-2].to
		}
		if at, err = last.place(above); err != nil {
			return refused
		}
	}
	last.last = readings(m)
	if last.last[0].Quality != model.QualityGood && (&mapping.Content{Payload: m.payload, Encoding: m.encoding}).IsUndecodable() {
		devices.ReportUndecodable(publish, m.topic)
	}
	if m.publish(at, last.last) != accepted || m.tooLarge() {
		return refused
	}
	return accepted
}

// find returns the levels of a topic, and creates them if max_topics allows.
func (t *topics) find(names []string) (way []*level, ok bool) {
	below, namer := t.roots, &t.rootNamer
	for _, name := range names {
		next := below[name]
		if next == nil {
			if t.topicCount >= t.maxTopics {
				return nil, false
			}
			next = &level{name: name, namedBy: namer, below: map[string]*level{}}
			below[name] = next
		}
		way = append(way, next)
		below, namer = next.below, &next.namer
	}
	return way, way[len(way)-1].hasMessage || t.topicCount < t.maxTopics
}

func (l *level) place(above devices.Publisher) (devices.Publisher, error) {
	if l.to != nil {
		return l.to, nil
	}
	first := l.segment == ""
	l.segment = l.namedBy.Segment(l.name)
	to, err := l.child(above)
	l.to = to
	if err == nil && first {
		l.namer.Restore(to)
	}
	return to, err
}

func (l *level) child(above devices.Publisher) (devices.Publisher, error) {
	schema := devices.FolderSchema
	if l.hasMessage {
		schema = topicSchema
	}
	return above.Child(l.segment, cmp.Or(l.name, "(empty)"), schema)
}

func readings(m message) []devices.Update {
	text := devices.Update{Variable: topicText, Source: m.at, Value: model.String(displayText(m.payload, m.encoding))}
	number := devices.Update{Variable: topicNumber, Source: m.at, Quality: model.QualityNotRead}
	plain, isText := (&mapping.Content{Payload: m.payload, Encoding: m.encoding}).PlainText()
	switch {
	case m.tooLarge():
		text.Value, text.Quality = model.Value{}, qualityUnreadable
	case len(m.payload) > maxTextBytes, !isText:
		text.Quality = model.Quality{Level: model.Uncertain, Reason: model.ReasonRange}
	default:
		if value := scalarOf(plain); value.Type() == model.TypeFloat64 {
			number.Value, number.Quality = value, model.QualityGood
		}
	}
	return []devices.Update{text, number, {Variable: topicRetained, Value: model.Bool(m.retained), Source: m.at}}
}

// displayText returns a payload as valid UTF-8, truncated to maxTextBytes.
func displayText(payload []byte, encoding charset.Encoding) string {
	text, _ := charset.Decode(string(payload[:min(len(payload), maxTextBytes+utf8.UTFMax)]), encoding)
	return clip.Prefix(text, maxTextBytes)
}

func (t *topics) write(at []string, _ string, _ int, _ model.Value) (setCommand, error) {
	if len(at) > 0 {
		return setCommand{}, model.Errorf(model.KindNotFound, "there is nothing to be written")
	}
	return setCommand{}, model.Errorf(model.KindUnsupported, "topics are written by publish, or by points of a profile")
}

// forget removes the contexts of topics that have had no message.
func (t *topics) forget(publish devices.Publisher) error {
	to, err := t.reach(publish)
	if err != nil {
		return err
	}
	keep(to, t.roots)
	return nil
}

// reach returns the topics folder through the publisher of a function call.
func (t *topics) reach(publish devices.Publisher) (devices.Publisher, error) {
	return publish.Child(topicsFolder, "Topics", devices.FolderSchema)
}

func keep(at devices.Publisher, levels map[string]*level) {
	var segments []string
	for _, l := range levels {
		if l.segment == "" {
			continue
		}
		segments = append(segments, l.segment)
		if below, err := l.child(at); err == nil {
			keep(below, l.below)
		}
	}
	at.Keep(segments)
}

func (t *topics) connected(func(outgoing)) {}

func (t *topics) tick(time.Time, func(outgoing)) {}
