package eventlog

import (
	"errors"
	"os"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store"
	"banyan/store/internal/sqlite"
)

// replicatedLog has three compacted segments of one event each, and an empty one.
func replicatedLog(t *testing.T) *eventLog {
	l := openEvents(t, Config{})
	for index := range uint64(3) {
		r := &Recording{Arrived: arrival + model.Time(index)*1e9, Events: []model.Event{{Name: "message", Severity: model.SeverityInfo}}}
		_, err := l.ApplyEntry(store.Stamp{Index: index + 1, Term: 1}, l.epoch, []*Recording{r})
		if err := errors.Join(err, l.Compact(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	return l
}

func TestLostEventFilesAreFound(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for _, damage := range []func(string) error{os.Remove, func(file string) error { return os.Truncate(file, 0) }} {
		for i := range 3 {
			l := replicatedLog(t)
			whole, last := l.Holding(), l.segments[i+1].begin.Key
			if err := damage(l.segments[i].file); err != nil {
				t.Fatal(err)
			}
			for range 2 { // a new segment remembers it too
				l = l.reopen()
				if h := l.Holding(); len(h.Lost) != 1 || whole.Supplies(&h) != last || h.Supplies(&whole)+h.Supplies(&h)+new(Holding).Supplies(&h) != 0 {
					t.Errorf("without file %d: %+v of %+v", i+1, h, whole)
				}
				l.mustWrite(model.Event{Name: "message", Severity: model.SeverityInfo})
				if err := l.Compact(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}

func TestRetentionLosesNoEventFiles(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, drop := range map[string]func(*eventLog) error{
		"retention": func(l *eventLog) error { return l.Tend(t.Context(), arrival+1e13, Retention{Age: 1}) },
		"a crash before the file is removed": func(l *eventLog) error {
			l.Log.cfg.Fault = func(step string) error { return map[string]error{"events drop": os.ErrClosed}[step] }
			defer func() { l.Log.cfg.Fault = func(string) error { return nil } }()
			if err := l.drop(l.segments[0]); !errors.Is(err, os.ErrClosed) {
				return errors.Join(err, errors.New("no crash"))
			}
			return nil
		},
		"an older version": func(l *eventLog) error {
			return errors.Join(l.active.session.PutApplied(sqlite.Stamp{Index: 9}), os.Remove(l.file(1)))
		},
	} {
		l := replicatedLog(t)
		if err := drop(l); err != nil {
			t.Fatal(name, err)
		}
		if h := l.Holding(); name == "retention" && (len(h.Lost) > 0 || h.After == 0) {
			t.Errorf("%s: %+v", name, h)
		}
		if h := l.reopen().Holding(); len(h.Lost) > 0 || h.After == 0 {
			t.Errorf("%s, after a restart: %+v", name, h)
		}
	}
}
