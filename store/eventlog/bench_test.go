package eventlog

import (
	"fmt"
	"testing"

	"banyan/model"
	"banyan/store"
)

// sampleEvents are events like those of a syslog server: 200 hosts, 20 programs, four fields.
func sampleEvents(n, from int, of model.ContextID) []model.Event {
	events := make([]model.Event, n)
	for i := range events {
		at := from + i
		message := fmt.Sprintf("Failed password for invalid user u%d from 203.0.113.%d port %d ssh2", at%977, at%251, 1024+at%60000)
		host := fmt.Sprintf("host-%d", at%200)
		events[i] = model.Event{
			Time: model.Time(1_700_000_000_000_000_000 + at*1000), Context: of, Source: host, Name: "message", Severity: model.SeverityInfo, Message: message,
			Raw: []byte(fmt.Sprintf("<38>Dec 10 06:55:46 %s sshd[%d]: %s", host, at%32768, message)),
			Fields: []model.Argument{
				{Name: "facility", Value: model.String("auth")}, {Name: "app_name", Value: model.String("sshd")}, {Name: "proc_id", Value: model.Int64(int64(at % 32768))},
			},
		}
		if at%100 == 0 {
			events[i].Severity = model.SeverityError
		}
	}
	return events
}

// BenchmarkEvents stores events with fsync, in batches of the size in its name. Each operation is one
// event.
func BenchmarkEvents(b *testing.B) {
	for _, size := range []int{1, 100, 1000, 10000} {
		b.Run(fmt.Sprintf("of=%d", size), func(b *testing.B) {
			s := openNode(b, store.Config{Dir: b.TempDir()}).Store
			l, err := Open(b.Context(), s, Config{})
			if err != nil {
				b.Fatal(err)
			}
			defer l.Close()
			events := sampleEvents(size, 0, s.NewID())
			b.ReportAllocs()
			b.ResetTimer()
			for i := 0; i < b.N; i += size {
				if _, err := l.Write([]*Recording{{Arrived: model.Time(1_700_000_000_000_000_000 + i*1000), Events: events}}); err != nil {
					b.Fatal(err)
				}
				if err := l.Tend(b.Context(), 0, Retention{}); err != nil {
					b.Fatal(err)
				}
			}
			b.StopTimer()
			b.ReportMetric(float64(l.Bytes())/float64(b.N), "file-B/op")
		})
	}
}

// BenchmarkSearch runs the most common queries on a log of 200,000 events.
func BenchmarkSearch(b *testing.B) {
	s := openNode(b, store.Config{Dir: b.TempDir()}).Store
	l, err := Open(b.Context(), s, Config{})
	if err != nil {
		b.Fatal(err)
	}
	defer l.Close()
	of := s.NewID()
	for from := 0; from < 200_000; from += 10_000 {
		if _, err := l.Write([]*Recording{{Arrived: model.Time(1_700_000_000_000_000_000 + from*1000), Events: sampleEvents(10_000, from, of)}}); err != nil {
			b.Fatal(err)
		}
	}
	if err := l.IndexText(b.Context()); err != nil {
		b.Fatal(err)
	}
	for name, q := range map[string]Search{
		"newest": {}, "severity": {Least: model.SeverityError}, "text": {Words: Words{"u77"}}, "oldest": {From: 1},
	} {
		q.Newest, q.Limit = q.From == 0, 100
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if found, err := l.Search(b.Context(), q); err != nil || len(found.Events) != 100 {
					b.Fatal(found, err)
				}
			}
		})
	}
	b.Run("count of a word", func(b *testing.B) {
		for b.Loop() {
			found := 0
			err := l.Scan(b.Context(), Scan{Search: Search{Words: Words{"12"}}, Numbers: func(model.EventSource) uint64 { return AllNumbers }}, func(*model.KeptEvent, uint64) { found++ })
			if err != nil || found == 0 {
				b.Fatal(found, err)
			}
		}
	})
	for _, alike := range []bool{false, true} {
		b.Run(fmt.Sprintf("count/alike=%v", alike), func(b *testing.B) {
			for b.Loop() {
				counts := map[string]uint64{}
				err := l.Scan(b.Context(), Scan{Alike: alike, Numbers: func(model.EventSource) uint64 { return AllNumbers }}, func(e *model.KeptEvent, count uint64) { counts[e.Source] += count })
				if err != nil || len(counts) != 200 {
					b.Fatal(counts, err)
				}
			}
		})
	}
}
