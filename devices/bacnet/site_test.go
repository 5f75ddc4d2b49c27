package bacnet

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

var (
	supply   = wire.AnalogInput.Instance(1)
	outside  = wire.AnalogInput.Instance(2)
	valve    = wire.AnalogOutput.Instance(1)
	setpoint = wire.AnalogValue.Instance(1)
	fan      = wire.BinaryOutput.Instance(1)
	mode     = wire.MultiStateValue.Instance(1)
	class    = wire.NotificationClass.Instance(1)
	door     = wire.AccessDoor.Instance(1)
	reader   = wire.AccessPoint.Instance(1)
)

type (
	request = simulated.Request
	execute = func() *wire.APDU
)

func airHandler(options simulated.Options) *simulated.Device {
	d := simulated.NewDevice(1234, "AHU 1", options)
	d.Add(supply, "Supply air", simulated.Value(wire.Real(21.3)), simulated.Unit(62))
	d.Add(outside, "Outside air", simulated.Value(wire.Real(-4)), simulated.Unit(62))
	d.Add(valve, "Valve", simulated.Unit(98))
	d.Add(setpoint, "Setpoint", simulated.Value(wire.Real(20)))
	d.Add(fan, "Fan")
	d.Add(mode, "Mode", simulated.States("Off", "Night", "Day"), simulated.Commandable(wire.Unsigned(3)))
	d.Add(class, "Alarms")
	return d
}

// addRooms adds analog inputs from 101 on, whose value is their instance.
func addRooms(d *simulated.Device, n int) {
	for i := range uint32(n) {
		d.Add(wire.AnalogInput.Instance(101+i), fmt.Sprint("Room ", 101+i), simulated.Value(wire.Real(float32(101+i))), simulated.Unit(62))
	}
}

// site is a node's driver and its network.
type site struct {
	*testing.T
	*lan
	driver *Driver
}

func inSite(t *testing.T, test func(*site)) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{t, &lan{ports: map[netip.AddrPort]*port{}}, &Driver{}}
		s.driver.pool.Listen = s.listen
		s.driver.pool.Subnets = func() []netip.Prefix { return []netip.Prefix{netip.PrefixFrom(nodeIP, 24)} }
		t.Cleanup(func() { time.Sleep(time.Minute) }) // for hooks that sleep
		test(s)
	})
}

func at(ip string) netip.AddrPort { return netip.AddrPortFrom(netip.MustParseAddr(ip), wire.Port) }

// serve runs a server that broadcasts its I-Am, as most do.
func (s *site) serve(ip string, server simulated.Server) (stop func()) {
	conn, err := s.listen(at(ip))
	if err != nil {
		s.Fatal(err)
	}
	server.Broadcast = at(ip[:strings.LastIndexByte(ip, '.')] + ".255")
	go server.Serve(conn)
	stop = func() { conn.Close() }
	s.Cleanup(stop)
	return stop
}

func (s *site) cut()  { s.filter(func(packet) bool { return true }) }
func (s *site) heal() { s.filter(nil) }

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// running is a device of the node.
type running struct {
	*site
	*devicetest.Recorder
	manager *devices.Manager
	pairs   []string
	stop    func()
	sink    devices.Sink // instead of the recorder
}

var deviceID = model.ContextID{Number: 1}

// monitor serves a device, and monitors it for two polls.
func (s *site) monitor(d *simulated.Device, pairs ...string) *running {
	s.serve("10.0.0.5", simulated.Server{Direct: d})
	r := s.start(pairs...)
	pass(11 * time.Second)
	return r
}

// start polls now and every 10 seconds.
func (s *site) start(pairs ...string) *running {
	r := &running{site: s, Recorder: devicetest.NewRecorder(devices.Complete(schema)), pairs: []string{"address=10.0.0.5", "instance=1234"}}
	r.resume(pairs...)
	return r
}

func settingsOf(t testing.TB, pairs ...string) devices.Settings {
	whole, settings := devices.Complete(schema), devices.Settings{}
	for _, pair := range pairs {
		name, text, _ := strings.Cut(pair, "=")
		var err error
		if settings[name], err = model.ParseText(whole.Settings[whole.SettingIndex(name)].Type, text); err != nil {
			t.Fatal(err)
		}
	}
	return settings
}

// resume runs the device with what its recorder has stored, as after a restart of the node.
func (r *running) resume(pairs ...string) {
	r.pairs = append(r.pairs, pairs...)
	r.Recorder.Fail(model.QualityStale, 0)
	manager, err := devices.New(devices.Config{
		Drivers: []devices.Driver{r.driver}, Sink: func(model.ContextID) devices.Sink { return cmp.Or[devices.Sink](r.sink, r.Recorder) },
		Random: func() float64 { return 0 },
	})
	r.must(err)
	r.must(manager.Reconcile([]devices.Spec{{ID: deviceID, Kind: Kind, Settings: settingsOf(r.T, r.pairs...)}}))

	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() {
		ended <- manager.Run(ctx)
		close(ended)
	}()
	r.manager = manager
	r.stop = func() {
		cancel()
		r.must(<-ended)
	}
	r.Cleanup(r.stop)
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func textOfValue(v model.Value) string {
	switch v.Type() {
	case model.TypeNone:
		return "-"
	case model.TypeTable:
		var cells []string
		for _, row := range v.Table().Rows {
			for _, cell := range row {
				cells = append(cells, cmp.Or(textOfValue(cell), "-"))
			}
		}
		return strings.Join(cells, " ")
	}
	return v.String()
}

// shows checks readings like "NAME VALUE QUALITY". The quality good may be left out, and ~ begins a part.
func (r *running) shows(readings ...string) {
	r.Helper()
	synctest.Wait()
	all := r.All()
	for _, reading := range readings {
		name, want, _ := strings.Cut(reading, " ")
		got := textOfValue(all[name].Value) + " " + all[name].Quality.String()
		if part, partial := strings.CutPrefix(want, "~"); partial && strings.Contains(got, part) {
			continue
		}
		if got != want && got != want+" good" {
			r.Errorf("%s is %q, want %q; %s %s", name, got, want, all["last_error"].Value, all["warning"].Value)
		}
	}
	for _, complaint := range r.Complaints() {
		r.Error(complaint)
	}
}

func (r *running) showsRooms(n int) {
	r.Helper()
	var readings []string
	for i := 101; i <= 100+n; i++ {
		readings = append(readings, fmt.Sprintf("analog-input-%d:value %d", i, i))
	}
	r.shows(readings...)
}

func (s *site) equal(got, want any) {
	s.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		s.Errorf("got  %v\nwant %v", got, want)
	}
}

func (s *site) has(got any, part string) {
	s.Helper()
	if !strings.Contains(fmt.Sprint(got), part) {
		s.Errorf("%q lacks %q", fmt.Sprint(got), part)
	}
}

// call runs "OBJECT:FUNCTION NAME=VALUE ...", and returns its results or its error as text.
func (r *running) call(line string) string { return r.callIn(r.Context(), line) }

func (r *running) callIn(ctx context.Context, line string) string {
	words := strings.Fields(line)
	object, function, _ := strings.Cut(words[0], ":")
	declared := r.At(strings.Fields(object)...).Schema()

	var arguments []model.Argument
	for _, p := range declared.Functions[declared.FunctionIndex(function)].Parameters {
		for _, word := range words {
			if text, given := strings.CutPrefix(word, p.Name+"="); given {
				value, err := model.ParseText(p.Type, text)
				r.must(err)
				arguments = append(arguments, model.Argument{Name: p.Name, Value: value})
			}
		}
	}

	var results []model.Argument
	var err error
	if object == "" {
		results, err = r.manager.Call(ctx, deviceID, function, arguments)
	} else {
		results, err = r.manager.CallChild(ctx, deviceID, []string{object}, function, arguments)
	}
	if err != nil {
		return err.Error()
	}
	var texts []string
	for _, result := range results {
		texts = append(texts, textOfValue(result.Value))
	}
	return strings.Join(texts, "|")
}

func (r *running) set(id wire.Object, value model.Value) error {
	return r.manager.WriteChild(r.Context(), deviceID, []string{id.String()}, "value", value)
}

func (r *running) events(child ...string) string {
	synctest.Wait()
	var messages []string
	for _, e := range r.At(child...).Events() {
		messages = append(messages, e.Message)
	}
	return strings.Join(messages, "|")
}

func (r *running) alarms() string {
	synctest.Wait()
	var texts []string
	for _, a := range r.Alarms() {
		texts = append(texts, fmt.Sprint(a.Child, " ", a.Severity, " active=", a.Active, " awaiting=", a.Awaiting, " ", a.Message))
	}
	return strings.Join(texts, "|")
}

// names reports whether a request is about an object.
func names(r request, id wire.Object) bool {
	for _, e := range r.Args {
		if named, ok := e.Object(); ok && named == id {
			return true
		}
	}
	return false
}

func (p packet) is(kind, service byte) bool {
	frame, _ := wire.DecodeFrame(p.data)
	a, err := wire.DecodeAPDU(frame.Payload)
	return err == nil && a.Type == kind && a.Service == service
}
