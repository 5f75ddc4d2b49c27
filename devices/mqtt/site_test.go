package mqtt

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/command"
	"banyan/model"
)

// site is a gateway in virtual time. A logger receives all its commands.
type site struct {
	*Gateway
	t      *testing.T
	record *devicetest.Recorder
	sent   []string
	// listeners are the subscriptions that tests have made, beside that of the logger.
	listeners []Listener
}

func atSite(t *testing.T, test func(*site)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t, record: devicetest.NewRecorder(schema)}
		log := func(topic string, payload []byte, _ byte, _ bool) error {
			s.sent = append(s.sent, topic+" "+string(payload))
			return nil
		}
		s.Gateway = NewGateway(GatewayConfig{Mapping: &Mapping{}, Publisher: s.record, MaxDevices: 100, Send: log, Listeners: s.listenersOf})
		test(s)
		for _, complaint := range s.record.Complaints() {
			t.Error(complaint)
		}
	})
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) use(m *Mapping, err error) {
	s.t.Helper()
	s.must(err)
	s.cfg.Mapping = m
}

// restart takes retained messages, each written "TOPIC PAYLOAD".
func (s *site) restart(retained ...string) {
	all := map[string][]byte{}
	for _, text := range retained {
		topic, payload, _ := strings.Cut(text, " ")
		all[topic] = []byte(payload)
	}
	s.listeners = nil
	s.Gateway = NewGateway(s.cfg)
	s.Restore(maps.All(all))
}

func (s *site) handle(from *Sender, text string) error {
	topic, payload, _ := strings.Cut(text, " ")
	place, err := s.cfg.Mapping.Place(topic)
	s.must(err)
	return s.Take(from, &Route{Topic: topic, Place: place}, []byte(payload))
}

// peer is a client. By default, all have the same credential.
type peer struct {
	Sender
	site     *site
	lastWill string
}

func (s *site) connect(id, will string) *peer { return s.connectAs("token", id, will) }

// connectAs connects with another credential. The credential "viewer" may not publish.
func (s *site) connectAs(owner, id, will string) *peer {
	p := &peer{site: s, lastWill: will}
	topic, payload, _ := strings.Cut(will, " ")
	s.Begin(&p.Sender, owner, id, topic, []byte(payload))
	return p
}

func (p *peer) says(messages ...string) *peer {
	for _, text := range messages {
		p.site.must(p.site.handle(&p.Sender, text))
	}
	return p
}

func (p *peer) subscribes(filter string) *peer {
	p.site.listeners = append(p.site.listeners, Listener{&p.Sender, filter, func([]string) bool { return p.owner != "viewer" }})
	return p
}

func (s *site) listenersOf(topic string) []Listener {
	return slices.DeleteFunc(slices.Clone(s.listeners), func(l Listener) bool {
		return !l.Sender.isOpen() || !topicFilter(strings.Split(l.Filter, "/")).matches(strings.Split(topic, "/"))
	})
}

func (p *peer) dies() {
	p.site.End(&p.Sender, Died)
	p.site.must(p.site.handle(nil, p.lastWill))
}

func (p *peer) leaves() { p.site.End(&p.Sender, Disconnected) }

// shows checks readings below topics.
func (s *site) shows(readings ...string) {
	s.t.Helper()
	for _, reading := range readings {
		devicetest.Await(s.t, s.record, "topics/"+reading)
	}
}

// downAfter checks which contexts raise device-down after a time.
func (s *site) downAfter(wait time.Duration, want ...string) {
	s.t.Helper()
	time.Sleep(wait)
	s.Tick(time.Now())
	var got []string
	for name, u := range s.record.All() {
		if path, is := strings.CutSuffix(name, "/"+devices.SegmentAvailability+":state"); is && u.Value.Text() != devices.StateOK {
			got = append(got, strings.TrimPrefix(path, "topics/"))
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.t.Fatalf("down are %q, want %q", got, want)
	}
}

// set sends a command, and runs the device's answer. The messages, outcome and warnings must contain a text.
func (s *site) set(address, value, want string, answer ...func()) {
	s.t.Helper()
	path, variable, _ := strings.Cut(address, ":")
	if !strings.HasPrefix(path, sparkplugFolder) {
		path = "topics/" + path
	}
	s.sent = nil
	tracker := &command.Tracker{}
	err := s.Command(command.With(s.t.Context(), tracker), strings.Split(path, "/"), variable, scalarOf(value))
	for _, run := range answer {
		run()
	}

	report := tracker.Await(s.t.Context())
	got := fmt.Sprint(strings.Join(s.sent, ", "), " => ", report, report.Warnings)
	if err != nil {
		got = fmt.Sprint(len(s.sent), " sent, ", model.KindOf(err), ": ", err)
	}
	if !strings.Contains(got, want) {
		s.t.Errorf("setting %s gives %q, want %q", address, got, want)
	}
}

func (p *peer) answers(messages ...string) func() { return func() { p.says(messages...) } }

func (s *site) hasUnit(address, want string) {
	s.t.Helper()
	path, variable, _ := strings.Cut("topics/"+address, ":")
	shape := s.record.At(strings.Split(path, "/")...).Schema()
	if got := shape.Variables[shape.VariableIndex(variable)].Unit; got != want {
		s.t.Errorf("%s is in %q, want %q", address, got, want)
	}
}

const notSent = "0 sent, unavailable"
