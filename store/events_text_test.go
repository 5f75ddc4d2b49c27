package store

import (
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"banyan/aside"
	"banyan/internal/seedtest"
	"banyan/model"
)

// texts are messages in several scripts, with what stands between words in real ones.
func texts(random *rand.Rand) string {
	words := []string{"Link", "down", "GigabitEthernet0/1", "user=bob", "Straße", "ÜBERLAUF", "température", "давление", "圧力", "203.0.113.7", "--", "%SYS-5", "e\u0301tat", "\xff", "0x1F"}
	var text []string
	for range 1 + random.IntN(6) {
		text = append(text, words[random.IntN(len(words))])
	}
	return strings.Join(text, " ")
}

// TestWordsAreFound: the index and going through all find the same, wherever the index is: nowhere, behind, at the end, damaged, in earlier segments.
func TestWordsAreFound(t *testing.T) {
	random := seedtest.Rand(t)
	l := openEvents(t, EventLogConfig{SegmentBytes: 64 << 10})
	var all []string
	write := func(n int) {
		events := make([]model.Event, n)
		for i := range events {
			text := strings.ToValidUTF8(texts(random), "?")
			all = append(all, text)
			events[i] = model.Event{Name: "message", Severity: model.SeverityInfo, Message: text}
		}
		if _, err := l.Write([]*Recording{{Arrived: model.Time(1_700_000_000_000_000_000 + len(all)*1000), Events: events}}); err != nil {
			t.Fatal(err)
		}
		if err := l.Tend(t.Context(), 1, Retention{}); err != nil {
			t.Fatal(err)
		}
	}
	compare := func(when string) {
		t.Helper()
		for _, query := range []string{"link", "DOWN link", "gigabit*", "0 1", "strasse", "straße", "überlauf", "давл*", "圧力", "203 113", "bob user", "0x1f", "nothing", "sys 5 down", "203.0.113.7", `"link down"`, "203.113"} {
			words, err := ParseWords(query)
			if err != nil {
				t.Fatal(err)
			}
			var want, got []string
			for _, text := range all {
				if has, _ := words.in(text, nil); has {
					want = append(want, text)
				}
			}
			for _, newest := range []bool{false, true} {
				got = nil
				for q := (EventQuery{Words: words, Limit: 60, Newest: newest}); ; {
					page, err := l.Read(t.Context(), q)
					if err != nil {
						t.Fatal(err)
					}
					for _, e := range page.Events {
						got = append(got, e.Message)
					}
					if len(page.Events) < q.Limit {
						break
					}
					if newest {
						q.Before = page.Reached
					} else {
						q.After = page.Reached
					}
				}
				if newest {
					slices.Reverse(got)
				}
				if !slices.Equal(got, want) {
					t.Errorf("%s, newest first %v: %q is in %d events, and %d were found", when, newest, query, len(want), len(got))
				}
			}
		}
	}
	write(500)
	compare("without an index")
	if err := l.IndexText(t.Context()); err != nil {
		t.Fatal(err)
	}
	compare("with all in the index")
	for range 5 {
		write(700)
	}
	compare("with an index that is behind")
	if len(l.segments) < 3 {
		t.Fatalf("there are only %d segments", len(l.segments))
	}
	if err := l.IndexText(t.Context()); err != nil {
		t.Fatal(err)
	}
	if behind := l.Unindexed(model.Time(1_800_000_000_000_000_000)); behind != 0 {
		t.Errorf("it is %d behind", behind)
	}
	compare("with all segments in the index")
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	files, _ := os.ReadDir(l.dir)
	for _, file := range files {
		if strings.HasSuffix(file.Name(), ".text") {
			if err := os.WriteFile(l.dir+"/"+file.Name(), []byte(fmt.Sprintf("no database %4096d", 1)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	l = l.reopen()
	if err := l.IndexText(t.Context()); err != nil {
		t.Fatal(err)
	}
	compare("after the index was damaged")
}

// TestIndexThatCannotBeRead: a page of an index turns out to be damaged long after it was opened. Everything is found all the same, and the index is made anew.
func TestIndexThatCannotBeRead(t *testing.T) {
	l := openEvents(t, EventLogConfig{SegmentBytes: 64 << 10})
	for i := range 4 {
		l.mustWrite(sampleEvents(300, i*300, l.node.NewID())...)
		if err := l.Tend(t.Context(), arrival, Retention{}); err != nil {
			t.Fatal(err)
		}
	}
	l.mustWrite(sampleEvents(300, 1200, l.node.NewID())...)
	if err := l.IndexText(t.Context()); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(l.dir, "*.text"))
	if err != nil || len(files) < 3 {
		t.Fatal(files, err)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		db, err := sql.Open("sqlite3", file)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := db.ExecContext(t.Context(), "UPDATE text_data SET block = zeroblob(9) WHERE id > 10"); err != nil { // all but how it is made up
			t.Fatal(err)
		}
		_ = db.Close()
	}
	l = l.reopen()
	if err := l.IndexText(t.Context()); err != nil {
		t.Fatal(err)
	}
	words, err := ParseWords("password invalid")
	if err != nil {
		t.Fatal(err)
	}
	for _, when := range []string{"with damage", "once it was made anew"} {
		for _, newest := range []bool{false, true} {
			if n := len(l.all(EventQuery{Words: words, Newest: newest, Limit: 70})); n != 1500 {
				t.Errorf("%s, newest first %v: %d events are found of 1500", when, newest, n)
			}
		}
		if damaged := l.segments[0].text.damaged.Load(); damaged != (when == "with damage") {
			t.Errorf("%s: that it is damaged is %v", when, damaged)
		}
		if err := l.IndexText(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if keys, err := l.segments[0].text.find(t.Context(), words, 0, l.Last(), false, 10); err != nil || len(keys) != 10 {
		t.Errorf("the index finds %v: %v", keys, err)
	}
}

// TestDroppedSegmentsHaveNoIndex: an index is not made for a segment that was dropped before its turn came, and one that a crash has left behind goes at the next start.
func TestDroppedSegmentsHaveNoIndex(t *testing.T) {
	l := openEvents(t, EventLogConfig{})
	l.mustWrite(sampleEvents(10, 0, l.node.NewID())...)
	dropped, file := &l.segments[0].text, textFile(l.file(1))
	l.dropAllButNewest()
	if err := l.indexSegment(t.Context(), &aside.Worker{}, dropped, true, false); !errors.Is(err, errSegmentGone) {
		t.Errorf("its turn came: %v", err)
	}
	if _, err := os.Stat(file); err == nil {
		t.Error("there is an index without a segment")
	}
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	l.reopen()
	if _, err := os.Stat(file); err == nil {
		t.Error("it is still there after a start")
	}
}

func BenchmarkIndexText(b *testing.B) {
	l := openEvents(b, EventLogConfig{})
	for at := 0; at < b.N; at += 10_000 {
		events := sampleEvents(min(10_000, b.N-at), at, model.ContextID{Node: model.NodeID{1}, Number: 1})
		if _, err := l.Write([]*Recording{{Arrived: model.Time(1_700_000_000_000_000_000 + at*1000), Events: events}}); err != nil {
			b.Fatal(err)
		}
	}
	b.ResetTimer()
	if err := l.IndexText(b.Context()); err != nil {
		b.Fatal(err)
	}
}
