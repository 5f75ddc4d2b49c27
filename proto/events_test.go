package proto

import (
	"math"
	"reflect"
	"testing"

	"banyan/model"
	"banyan/proto/linkv1"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"google.golang.org/protobuf/proto"
)

func copiedEvents() (*model.CountedRange, []model.KeptEvent) {
	source := model.EventSource{Origin: model.NodeID{1}, Epoch: model.Epoch{Ordinal: 2, Random: 3}}
	of := &model.CountedRange{
		EventRange: model.EventRange{EventSource: source, First: 10, Last: 20},
		Before:     model.SeverityCounts{model.SeverityError: 4, model.SeverityDebug: 5}, Through: model.SeverityCounts{model.SeverityError: 12, model.SeverityDebug: 8},
	}
	var events []model.KeptEvent
	for _, number := range []uint64{10, 13, 20} {
		events = append(events, model.KeptEvent{
			Event: model.Event{
				Context: model.ContextID{Node: model.NodeID{1}, Epoch: model.Epoch{Ordinal: 1, Random: 1}, Number: number % 2}, Source: "host", Name: "message",
				Severity: model.SeverityError, Message: "x", Raw: []byte{255}, Time: 5, Count: 3, First: 1, Last: 2,
				Fields: []model.Argument{{Name: "a", Value: model.Int64(-1)}, {Name: "host", Value: model.String("host")}},
			},
			Origin: of.Origin, Position: model.Position{Epoch: of.Epoch, Number: number}, Committed: 7,
		})
	}
	return of, events
}

// TestEventsOverTheWire checks that events round-trip, and that an invalid one is delivered with its
// bytes without blocking the others.
func TestEventsOverTheWire(t *testing.T) {
	of, events := copiedEvents()
	var packer EventPacker
	packer.Add(of, events)
	raw, err := proto.Marshal(packer.Message())
	if err != nil {
		t.Fatal(err)
	}
	for _, spoilt := range []int{-1, 1} {
		var m linkv1.FetchEventsResponse
		if err := Unmarshal(raw, &m); err != nil {
			t.Fatal(err)
		}
		if spoilt >= 0 {
			m.GetPieces()[0].GetEvents()[spoilt].Severity = 99
		}
		got, back, problems, err := ToEvents(&m, m.GetPieces()[0])
		wrong := 0
		if spoilt >= 0 {
			wrong = 1
		}
		if err != nil || got != *of || len(back) != len(events) || problems != wrong {
			t.Fatalf("%v, %v, %d problems, %v", got, back, problems, err)
		}
		for i := range back {
			if i == spoilt {
				if back[i].Name != EventQuarantined || len(back[i].Raw) == 0 || back[i].Position != events[i].Position || back[i].Validate() != nil {
					t.Errorf("in the place of what is wrong: %+v", back[i])
				}
				continue
			}
			if diff := cmp.Diff(events[i], back[i], cmp.Comparer(func(a, b model.Value) bool { return a.Equal(b) })); diff != "" {
				t.Error(diff)
			}
		}
	}
}

// FuzzEvents checks that whatever a peer sends decodes to storable events in sequence order, which
// can be forwarded unchanged.
func FuzzEvents(f *testing.F) {
	of, events := copiedEvents()
	events[1].Fields = nil
	for i, v := range someValues() {
		if !v.IsNone() && v.Size() < 1000 {
			events[1].Fields = append(events[1].Fields, model.Argument{Name: string(rune('a' + i)), Value: v})
		}
	}
	var packer EventPacker
	packer.Add(of, events)
	packer.Add(of, events[:1])
	raw, err := proto.Marshal(packer.Message())
	if err != nil {
		f.Fatal(err)
	}
	f.Add(raw)
	packer.Message().GetPieces()[0].GetEvents()[1].Context = 99
	packer.Message().GetPieces()[0].GetEvents()[2].Name = 0
	if raw, err = proto.Marshal(packer.Message()); err != nil {
		f.Fatal(err)
	}
	f.Add(raw)
	f.Fuzz(func(t *testing.T, raw []byte) {
		var m linkv1.FetchEventsResponse
		if Unmarshal(raw, &m) != nil {
			return
		}
		for _, piece := range m.GetPieces() {
			of, events, problems, err := ToEvents(&m, piece)
			if err != nil {
				continue
			}
			if len(events) != len(piece.GetEvents()) {
				t.Fatalf("%d of %d events came", len(events), len(piece.GetEvents()))
			}
			before := of.First - 1
			for i := range events {
				e := &events[i]
				if err := e.Validate(); err != nil {
					t.Fatal(err)
				}
				if e.Position.Number <= before || e.Position.Number > of.Last || e.Position.Epoch != of.Epoch || e.Origin != of.Origin {
					t.Fatalf("%v of %s behind %d in a piece of %v", e.Position, e.Origin, before, of)
				}
				if e.Name == EventQuarantined {
					problems--
				}
				before = e.Position.Number
			}
			if problems > 0 {
				t.Fatalf("%d events that are wrong stand for nothing", problems)
			}
			handOn(t, &of, events)
		}
	})
}

// TestCountsThatCannotBe checks that a peer's counts are accepted only if they add up to the size of
// the range, and are otherwise treated as unknown.
func TestCountsThatCannotBe(t *testing.T) {
	of, _ := copiedEvents()
	for _, counts := range [][]uint64{nil, {}, {12}, {8, 0, 0, 0, 11, 0}, {8, 0, 0, 0, 13, 0}, {21, 0, 0, 0, 0, math.MaxUint64}, {8, 0, 0, 0, 12, 0, 0}} {
		m := FromCountedRange(of)
		m.Through = counts
		if got, err := ToCountedRange(m); err != nil || got.Through.Sum() != 0 || got.Before != of.Before {
			t.Errorf("%d for 20 events are taken as %v, %v", counts, got, err)
		}
	}
}

// FuzzKeptEvent checks that any stored event can be sent to another node unchanged. One that could
// not would block all later events.
func FuzzKeptEvent(f *testing.F) {
	f.Add("host", "message", "link up", []byte("<13>link up"), "port", "x", uint64(7), uint8(1), int64(1), uint64(1))
	f.Add("", "a", "", []byte{255}, "\x00", "/devices/x:y", uint64(1)<<63, uint8(6), int64(-1), uint64(1)<<62-1)
	f.Fuzz(func(t *testing.T, source, name, message string, raw []byte, field, text string, bits uint64, severity uint8, at int64, number uint64) {
		of := &model.CountedRange{EventRange: model.EventRange{
			EventSource: model.EventSource{Origin: model.NodeID{severity}, Epoch: model.Epoch{Ordinal: number, Random: bits}}, First: number, Last: number,
		}}
		e := model.KeptEvent{Origin: of.Origin, Position: model.Position{Epoch: of.Epoch, Number: number}, Committed: model.Time(at), Event: model.Event{
			Time: model.Time(-at), Context: model.ContextID{Node: model.NodeID{1}, Number: bits}, Source: source, Name: name, Severity: model.Severity(severity), Message: message,
			Raw: raw, Count: bits, First: model.Time(at), Last: model.Time(bits),
		}}
		values := []model.Value{model.String(text), model.Bytes([]byte(text)), model.Float64(math.Float64frombits(bits)), model.Instant(model.Time(at))}
		if to, err := model.ParseAddress(text); err == nil {
			values = append(values, model.Ref(to))
		}
		for i, v := range values {
			e.Fields = append(e.Fields, model.Argument{Name: field + string(rune('a'+i)), Value: v})
		}
		if _, err := ToEventRange(FromEventRange(of.EventRange)); err == nil && e.Validate() == nil {
			handOn(t, of, []model.KeptEvent{e})
		}
	})
}

// handOn sends events through the wire format, and fails if they change.
func handOn(t *testing.T, of *model.CountedRange, events []model.KeptEvent) {
	t.Helper()
	var packer EventPacker
	packer.Add(of, events)
	raw, err := proto.Marshal(packer.Message())
	if err != nil {
		t.Fatal(err)
	}
	var m linkv1.FetchEventsResponse
	if err := Unmarshal(raw, &m); err != nil {
		t.Fatal(err)
	}
	again, back, problems, err := ToEvents(&m, m.GetPieces()[0])
	if err != nil || problems > 0 || again != *of || len(back) != len(events) {
		t.Fatalf("%v came as %v, with %d problems: %v", of, again, problems, err)
	}
	if reflect.DeepEqual(events, back) {
		return
	}
	same := cmp.Options{cmp.Comparer(func(a, b model.Value) bool { return a.Equal(b) }), cmpopts.EquateEmpty()}
	if diff := cmp.Diff(events, back, same); diff != "" {
		t.Fatal(diff)
	}
}
