package eventlog

import (
	"bytes"
	"reflect"
	"testing"

	"banyan/model"
)

func fullRecording() *Recording {
	epoch := model.Epoch{Ordinal: 3, Random: 1 << 63}
	id := model.ContextID{Node: model.NodeID{1}, Epoch: epoch, Number: 9}
	event := model.Event{
		Time: -5, Context: id, Source: "core-1", Name: "message", Severity: model.SeverityError, Message: "link down", Raw: []byte("<3>link down"),
		Fields: []model.Argument{{Name: "port", Value: model.Int64(-7)}, {Name: "text", Value: model.String("é")}}, Count: 2, First: 4, Last: 6,
	}
	piece := Piece{Events: []model.KeptEvent{{Event: event, Position: model.Position{Epoch: epoch, Number: 11}, Committed: 77}}}
	piece.EventRange = model.EventRange{EventSource: model.EventSource{Origin: model.NodeID{2}, Epoch: epoch}, First: 10, Last: 12, Least: model.SeverityInfo, Choice: 1 << 61}
	piece.Before[model.SeverityInfo], piece.Through[model.SeverityCritical] = 9, 3
	lost := Piece{Events: []model.KeptEvent{}}
	lost.EventRange = model.EventRange{EventSource: piece.EventSource, First: 1, Last: 9, Lost: true}
	return &Recording{Log: model.LogAlert, Arrived: 88, Events: []model.Event{event, event}, Pieces: []Piece{piece, lost}, MarkOf: id, Mark: []byte{}}
}

func TestRecordingRoundTrip(t *testing.T) {
	want := fullRecording()
	raw, err := want.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	got, err := UnmarshalRecording(raw)
	if err != nil {
		t.Fatal(err)
	}
	for i := range want.Events {
		if !got.Events[i].Fields[1].Value.Equal(want.Events[i].Fields[1].Value) || got.Events[i].Fields[0].Value.Int64() != -7 {
			t.Errorf("event %d has the fields %v", i, got.Events[i].Fields)
		}
		got.Events[i].Fields = want.Events[i].Fields
	}
	got.Pieces[0].Events[0].Fields = want.Pieces[0].Events[0].Fields
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}

func FuzzUnmarshalRecording(f *testing.F) {
	seed, _ := fullRecording().Marshal()
	for length := 0; length <= len(seed); length += 7 {
		f.Add(seed[:len(seed)-length])
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		r, err := UnmarshalRecording(raw)
		if err != nil {
			return
		}
		once, err := r.Marshal()
		if err == nil {
			r, err = UnmarshalRecording(once)
		}
		if err != nil {
			t.Fatal(err)
		}
		if twice, _ := r.Marshal(); !bytes.Equal(once, twice) {
			t.Errorf("%x became %x", once, twice)
		}
	})
}
