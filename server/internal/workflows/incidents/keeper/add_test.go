package keeper

import (
	"testing"

	"banyan/model"
	"banyan/server/internal/workflows/incidents/timeline"
)

func FuzzDecodeEntry(f *testing.F) {
	f.Add(`{"id":"u1","kind":"note","text":"a","by":"root@hq","steps":["b"],"of":"c"}`)
	f.Add(`{"id":"u2","kind":"ticket","ticket":{"holder":"a"}}`)
	f.Add(`{"id":"u3","kind":"done","value":"-1"}`)
	f.Fuzz(func(t *testing.T, text string) {
		e, err := decodeEntry(text)
		if err != nil {
			return
		}
		if e.By+e.Of != "" || len(e.Steps) > 0 {
			t.Errorf("a caller has set what only the node may: %+v", e)
		}

		in, _ := timeline.Begin(timeline.Entry{Value: "Flood"}, model.SeverityError, nil, 1)
		if in.Add(e, 2) == nil && timeline.Compare(in.Entries[0], in.Entry(e.ID)) >= 0 {
			t.Errorf("%q stands before the opening", in.Summary(&e))
		}
	})
}
