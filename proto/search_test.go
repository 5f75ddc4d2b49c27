package proto

import (
	"maps"
	"testing"

	"banyan/model"
	"banyan/proto/linkv1"

	"google.golang.org/protobuf/proto"
)

// TestFoundOverTheWire checks that events of several sources round-trip in any order, and so do
// cursors.
func TestFoundOverTheWire(t *testing.T) {
	_, events := copiedEvents()
	other := events[0]
	other.Origin = model.NodeID{9}
	events = append([]model.KeptEvent{events[2], other}, events[:2]...)
	raw, err := proto.Marshal(&linkv1.SearchResponse{Found: FromFound(events), Through: FromEventPlace(other.Place())})
	if err != nil {
		t.Fatal(err)
	}
	var m linkv1.SearchResponse
	if err := Unmarshal(raw, &m); err != nil {
		t.Fatal(err)
	}
	found, err := ToFound(m.GetFound())
	through, err2 := ToEventPlace(m.GetThrough())
	if err != nil || err2 != nil || through != other.Place() || len(found) != len(events) {
		t.Fatalf("%v, %v, %v, %v", found, through, err, err2)
	}
	places := map[model.EventPlace]bool{}
	for i := range found {
		places[found[i].Place()] = true
	}
	for i := range events {
		if !places[events[i].Place()] {
			t.Errorf("%v did not come", events[i].Place())
		}
	}
	if p, err := ToEventPlace(FromEventPlace(model.EventPlace{})); err != nil || !p.IsZero() {
		t.Errorf("no place is %v, %v", p, err)
	}
}

// FuzzSearchResponse checks that any search response decodes to storable events, and to a cursor that
// can be forwarded unchanged.
func FuzzSearchResponse(f *testing.F) {
	_, events := copiedEvents()
	raw, err := proto.Marshal(&linkv1.SearchResponse{
		Found: FromFound(events), Through: FromEventPlace(events[0].Place()), Nodes: []*linkv1.SearchedNode{{Node: events[0].Origin[:], Outcome: 1}},
	})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(raw)
	f.Fuzz(func(t *testing.T, raw []byte) {
		var m linkv1.SearchResponse
		if Unmarshal(raw, &m) != nil {
			return
		}
		if found, err := ToFound(m.GetFound()); err == nil {
			for i := range found {
				if err := found[i].Validate(); err != nil {
					t.Fatal(err)
				}
			}
		}
		through, err := ToEventPlace(m.GetThrough())
		if err != nil {
			return
		}
		if again, err := ToEventPlace(FromEventPlace(through)); err != nil || again != through {
			t.Fatalf("%v goes on as %v, %v", through, again, err)
		}
	})
}

// FuzzCountResponse checks that any decoded count response can be forwarded unchanged.
func FuzzCountResponse(f *testing.F) {
	class := model.EventClass{Context: model.ContextID{Node: model.NodeID{1}, Number: 7}, Name: "message", Severity: model.SeverityError, Value: "host", Period: -3, Size: -9}
	others := class
	others.Value, others.Others = "", true
	counts := map[model.EventClass]uint64{class: 5, others: 7}
	raw, err := proto.Marshal(FromCounts(counts))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(raw)
	f.Fuzz(func(t *testing.T, raw []byte) {
		var m linkv1.CountResponse
		if Unmarshal(raw, &m) != nil {
			return
		}
		counts, err := ToCounts(&m)
		if err != nil {
			return
		}
		if again, err := ToCounts(FromCounts(counts)); err != nil || !maps.Equal(again, counts) {
			t.Fatalf("%v goes on as %v, %v", counts, again, err)
		}
	})
}
