package modbus

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// bank is the registers of a test's device. Register n holds n until it is written.
type bank struct {
	mu      sync.Mutex
	written map[uint16]uint16
}

func (b *bank) answer(pdu []byte) []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.written == nil {
		b.written = map[uint16]uint16{}
	}
	first, word := binary.BigEndian.Uint16(pdu[1:]), binary.BigEndian.Uint16(pdu[3:])
	switch pdu[0] {
	case writeSingleRegister:
		b.written[first] = word
	case writeMultipleRegisters:
		for i := range word {
			b.written[first+i] = binary.BigEndian.Uint16(pdu[6+2*i:])
		}
	case readHoldingRegisters:
		answer := []byte{pdu[0], byte(2 * word)}
		for i := range word {
			value, written := b.written[first+i]
			if !written {
				value = first + i
			}
			answer = binary.BigEndian.AppendUint16(answer, value)
		}
		return answer
	}
	return pdu[:5]
}

// serve is a Modbus TCP device whose quirk may answer instead of the bank; an empty answer is silence.
func (b *bank) serve(t *testing.T, quirk func(pdu []byte) []byte) string {
	return fake(t, func(transaction uint16, unit byte, pdu []byte) []byte {
		answer := quirk(pdu)
		switch {
		case answer == nil:
			answer = b.answer(pdu)
		case len(answer) == 0:
			return nil
		}
		return appendRequest(nil, transaction, unit, answer)
	})
}

func noQuirk([]byte) []byte { return nil }

// probe is a device with its recorder.
type probe struct {
	*device
	t      *testing.T
	record *devicetest.Recorder
}

const twoPoints = "points:\n  a: {register: 1, writable: true}\n  far: {register: 500}\n"

func newProbe(t *testing.T, address, profile string, s devices.Settings) probe {
	t.Helper()
	all := devices.Settings{"address": model.String(address), "profile": model.String("p")}
	maps.Copy(all, s)
	d := open(t, Driver{Profiles: registry(t, map[string]string{"p": "kind: modbus\n" + profile})}, all)
	return probe{d, t, devicetest.NewRecorder(d.shape)}
}

func (p probe) poll() probe {
	p.t.Helper()
	if err := p.Poll(p.t.Context(), p.record); err != nil {
		p.t.Error(err)
	}
	return p
}

func (p probe) set(name string, v int64) error {
	return p.Write(p.t.Context(), p.shape.VariableIndex(name), model.Int64(v), p.record)
}

func (p probe) shows(name, want string) {
	p.t.Helper()
	if u := p.record.Named(name); fmt.Sprint(u.Value, " ", u.Quality) != want {
		p.t.Errorf("%s is %v %s, want %s", name, u.Value, u.Quality, want)
	}
}

// listen serves each connection with a function, and counts them.
func listen(t *testing.T, serve func(net.Conn)) (string, *atomic.Int64) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	var count atomic.Int64
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			count.Add(1)
			go func() { serve(conn); _ = conn.Close() }()
		}
	}()
	return listener.Addr().String(), &count
}

// gateway answers every register of a unit with the unit's number, except for units from 100 on.
func gateway(conn net.Conn) {
	var buffer [headerBytes + maxPDU]byte
	for {
		transaction, unit, _, err := readResponse(conn, &buffer)
		if err != nil {
			return
		}
		if unit < 100 {
			_, _ = conn.Write(appendRequest(nil, transaction, unit, []byte{3, 2, 0, unit}))
		}
	}
}

func TestUnitsShareOneConnection(t *testing.T) {
	address, connections := listen(t, gateway)
	var polls sync.WaitGroup
	for unit := range int64(8) {
		p := newProbe(t, address, twoPoints, devices.Settings{"unit": model.Int64(unit)})
		polls.Go(func() { p.poll().shows("far", fmt.Sprint(unit, " good")) })
	}
	polls.Wait()
	if n := connections.Load(); n != 1 {
		t.Errorf("8 units opened %d connections", n)
	}
	newProbe(t, address, twoPoints, devices.Settings{"share_connection": model.Bool(false)}).poll()
	if n := connections.Load(); n != 2 {
		t.Errorf("with a connection of its own there are %d", n)
	}
}

func TestSilentUnitYieldsTheLine(t *testing.T) {
	needs.Time(t)
	address, connections := listen(t, gateway)
	dead, healthy := newProbe(t, address, twoPoints, devices.Settings{"unit": model.Int64(100)}), newProbe(t, address, twoPoints, nil)
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	dead.client.timedOutAt.Store(&time.Time{})
	ended := make(chan error)
	go func() { ended <- dead.Poll(ctx, dead.record) }()
	for connections.Load() == 0 {
		time.Sleep(time.Millisecond)
	}
	healthy.poll().shows("a", "1 good")
	if err := <-ended; model.KindOf(err) != model.KindTimeout {
		t.Errorf("the silent unit: %v", err)
	}
}

func TestDelays(t *testing.T) {
	const delay = 100 * time.Millisecond
	for name, early := range map[string]int{"connect_delay": 0, "request_pause": 1} {
		arrivals := make(chan time.Time, 2)
		address := new(bank).serve(t, func([]byte) []byte { arrivals <- time.Now(); return nil })
		began := time.Now()
		newProbe(t, address, twoPoints, devices.Settings{name: model.Duration(delay)}).poll().shows("far", "500 good")
		if times := []time.Time{began, <-arrivals, <-arrivals}; times[early+1].Sub(times[early]) < delay {
			t.Errorf("%s: a request came after %s", name, times[early+1].Sub(times[early]))
		}
	}
}

func TestLenientHeaders(t *testing.T) {
	address := fake(t, func(_ uint16, _ byte, pdu []byte) []byte { return registers(0, 255, pdu) })
	newProbe(t, address, twoPoints, devices.Settings{"check_unit": model.Bool(false), "check_transaction": model.Bool(false)}).poll().shows("far", "500 good")
}

func TestWriteOutcomes(t *testing.T) {
	needs.Time(t)
	on := func(function byte, answer ...byte) func([]byte) []byte {
		return func(pdu []byte) []byte {
			if pdu[0] == function {
				return append([]byte{}, answer...)
			}
			return nil
		}
	}
	for name, c := range map[string]struct {
		quirk           func([]byte) []byte
		function, shows string
		kind            model.ErrorKind
	}{
		"read-back refused":    {quirk: on(3, 0x83, 2), shows: "7 uncertain/stale"},
		"read-back unanswered": {quirk: on(3), shows: "7 uncertain/stale"},
		"function 16 only":     {quirk: on(6, 0x86, 1), shows: "7 good"},
		"function 6 ignored":   {quirk: on(6), function: "multiple", shows: "7 good"},
		"function 6 forced":    {quirk: on(6, 0x86, 1), function: "single", kind: model.KindInvalid},
		"unanswered":           {quirk: on(6), kind: model.KindUnknownFate},
		"gateway timeout":      {quirk: on(6, 0x86, 11), kind: model.KindUnknownFate},
		"other echo":           {quirk: on(6, 6, 0, 1, 0, 1), kind: model.KindUnknownFate},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := devices.Settings{"request_timeout": model.Duration(2 * time.Second)}
			if c.function != "" {
				s["write_function"] = model.String(c.function)
			}
			p := newProbe(t, new(bank).serve(t, c.quirk), twoPoints, s)
			switch err := p.set("a", 7); {
			case c.shows != "" && err == nil:
				p.shows("a", c.shows)
			case c.shows != "" || err == nil || model.KindOf(err) != c.kind:
				t.Errorf("%v (%s)", err, model.KindOf(err))
			}
		})
	}
}

// TestWriteDuringAPoll: a poll that read a point before it was written does not bring the old value back.
func TestWriteDuringAPoll(t *testing.T) {
	p := newProbe(t, new(bank).serve(t, noQuirk), twoPoints, nil)
	if err := p.set("a", 7); err != nil {
		t.Fatal(err)
	}
	p.publishPolled(p.record, []devices.Update{{Variable: p.shape.VariableIndex("a"), Value: model.Int64(1), Source: 1}})
	p.shows("a", "7 good")
}

func TestSixtyFourBitsAreExact(t *testing.T) {
	p := newProbe(t, new(bank).serve(t, noQuirk), "points:\n  u: {register: 0, format: uint64, writable: true}\n  i: {register: 4, format: int64, order: dcba, writable: true}\n", nil)
	for _, c := range []struct {
		name  string
		value int64
	}{{"u", 1<<56 + 1}, {"u", 1<<63 - 1}, {"i", 1<<63 - 1}, {"i", -1<<63 + 1}} {
		if err := p.set(c.name, c.value); err != nil {
			t.Error(err)
		}
		p.poll().shows(c.name, fmt.Sprint(c.value, " good"))
	}
	if p.set("u", -1) == nil {
		t.Error("-1 was written to a uint64")
	}
}

func TestNoValueMarkers(t *testing.T) {
	b := &bank{written: map[uint16]uint16{0: 0x8000, 1: 0, 2: 0x8000, 3: 0xc47a, 4: 0}}
	p := newProbe(t, b.serve(t, noQuirk), `options: {no_value: {int32: 0x80000000}}
points:
  standard: {register: 0, format: int32, scale: 0.1}
  swapped: {register: 1, format: int32, order: cdab}
  listed: {register: 0, format: int16, no_value: [32767, -32768]}
  float: {register: 3, format: float32, no_value: -1000}
  exempt: {register: 0, format: int32, no_value: []}
  padded: {register: 0010, no_value: 0xffff}
`, nil).poll()
	for _, name := range []string{"standard", "swapped", "listed", "float"} {
		p.shows(name, fmt.Sprint(model.Value{}, " ", qualityNoValue))
	}
	p.shows("exempt", "-2147483648 good")
	p.shows("padded", "10 good")
}

func TestReferenceNumbersGetAHint(t *testing.T) {
	p, err := profiles.Parse("p.yaml", "p", []byte("kind: modbus\npoints:\n  a: {register: 40001}\n  b: {register: 1}\n"), map[string]profiles.Check{Kind: Check})
	if err != nil || len(p.Hints) != 1 || !strings.Contains(p.Hints.Error(), "p.yaml:3:") || !strings.Contains(p.Hints.Error(), "register: 0 with area: holding") {
		t.Errorf("%+v, %v", p, err)
	}
}

// serveRTU answers requests of 8 bytes; wrap makes what is sent of a request and its response.
func serveRTU(port io.ReadWriter, wrap func(request, response []byte) []byte) {
	var b bank
	for request := make([]byte, 8); ; {
		if _, err := io.ReadFull(port, request); err != nil || crc(request) != 0 {
			return
		}
		for _, one := range wrap(request, appendRTU(nil, request[0], b.answer(request[1:6]))) {
			_, _ = port.Write([]byte{one})
		}
	}
}

func TestRTUOverTCP(t *testing.T) {
	needs.Time(t)
	if got := fmt.Sprintf("%x", appendRTU(nil, 1, request(3, 0, 10))); got != "01030000000ac5cd" {
		t.Errorf("the frame is %s", got)
	}
	rtu := devices.Settings{"framing": model.String("rtu")}
	for name, wrap := range map[string]func(request, response []byte) []byte{
		"plain":      func(_, response []byte) []byte { return response },
		"noise":      func(_, response []byte) []byte { return append([]byte{0, 1, 3, 0xff}, response...) },
		"echo":       func(request, response []byte) []byte { return append(request[:8:8], response...) },
		"other unit": func(_, response []byte) []byte { return append(appendRTU(nil, 2, []byte{3, 2, 9, 9}), response...) },
	} {
		t.Run(name, func(t *testing.T) {
			address, _ := listen(t, func(conn net.Conn) { serveRTU(conn, wrap) })
			p := newProbe(t, address, twoPoints, rtu).poll()
			p.shows("far", "500 good")
			if err := p.set("a", 7); err != nil {
				t.Error(err)
			}
			p.shows("a", "7 good")
		})
	}
	address, _ := listen(t, func(conn net.Conn) {
		serveRTU(conn, func(_, response []byte) []byte { response[4]++; return response })
	})
	rtu["request_timeout"] = model.Duration(time.Second)
	if p := newProbe(t, address, twoPoints, rtu); model.KindOf(p.Poll(t.Context(), p.record)) != model.KindTimeout {
		t.Errorf("a corrupted frame was read as %v", p.record.Named("a"))
	}
}

// FuzzSettings: what is accepted as a register, a marker or a serial mode is usable.
func FuzzSettings(f *testing.F) {
	for _, seed := range []string{"0010", "0x8000", "-32768", "9600 8N1", "nan"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = parseRegister(text)
		if mode, ok := parseSerialMode(text); ok && mode.frameGap() <= 0 {
			t.Errorf("%q is %+v", text, mode)
		}
		for _, form := range formats {
			if marker, ok := form.marker(text); ok && len(marker) != 2*form.registers {
				t.Errorf("%q as a %s is %x", text, form.name, marker)
			}
		}
	})
}

func TestPortWithDecimalsIsNamed(t *testing.T) {
	if _, err := normalizeAddress("meter:502.0"); err == nil || !strings.Contains(err.Error(), `the port "502.0" must be a whole number`) {
		t.Error(err)
	}
}
