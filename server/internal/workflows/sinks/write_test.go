package sinks

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/sinks/destination"
	"banyan/store"

	"github.com/hashicorp/go-hclog"
)

// choosy refuses the record "bad", fails at one other, and takes the rest.
type choosy struct {
	destination.Writer
	failsAt string
	taken   []string
}

func (w *choosy) Write(_ context.Context, records []destination.Record) (o destination.Outcome, err error) {
	for i := range records {
		switch id := records[i].ID(); id {
		case "bad":
			o.Refused = append(o.Refused, destination.Refusal{Index: i})
		case w.failsAt:
			err = errors.New("the partition has no leader")
		default:
			o.Stored = append(o.Stored, i)
			w.taken = append(w.taken, id)
		}
	}
	return o, err
}

// TestRetryRepeatsNothingThatWasAnswered starts each attempt from the stored form of the position.
func TestRetryRepeatsNothingThatWasAnswered(t *testing.T) {
	var records []destination.Record
	for _, id := range []string{"a", "bad", "b", "c"} {
		records = append(records, destination.Record{Values: []model.Value{model.String(id)}})
	}
	w := &choosy{}
	kept := &deadLetters{loaded: true, ids: map[string]bool{}, commit: func(context.Context, []store.Change) error { return nil }}
	module := &sinks{Config: Config{Env: controller.Env{Now: time.Now, Log: hclog.NewNullLogger()}}}
	stored := []byte("{}")

	for i, step := range []struct {
		failsAt   string
		asideSize int
		taken     string
		key       model.EventKey
		setAside  int
	}{
		{"b", maxAsideBytes, "a c", 0, 0},
		{"", maxAsideBytes, "a c b", 0, 0}, // it waits for room, and drops nothing
		{"", 0, "a c b", 7, 1},
	} {
		r := &runner{sinks: module, spec: &spec{data: dataEvents}, writer: w, deadLetters: kept}
		if err := json.Unmarshal(stored, &r.pos); err != nil {
			t.Fatal(err)
		}
		w.failsAt = step.failsAt
		kept.size = step.asideSize
		next := r.pos
		next.Key = 7

		err := r.write(t.Context(), next, records, func(int) source { return source{} })
		if strings.Join(w.taken, " ") != step.taken || r.pos.Key != step.key || len(kept.entries) != step.setAside {
			t.Fatalf("step %d: taken %v, at %+v, set aside %v: %v", i, w.taken, r.pos, kept.entries, err)
		}
		if int(r.pos.Sent) != len(w.taken) || (r.pos.Ahead == "") != (err == nil) {
			t.Fatalf("step %d: at %+v: %v", i, r.pos, err)
		}
		stored, _ = json.Marshal(r.pos)
	}
}

func FuzzDigests(f *testing.F) {
	f.Add(digestOf("a")+"cut", "b")
	f.Fuzz(func(t *testing.T, stored, id string) {
		set := parseDigests(stored)
		set[digestOf(id)] = true
		if len(set) <= maxAhead && !parseDigests(set.encode()).has(id) {
			t.Errorf("%q is forgotten", id)
		}
	})
}
