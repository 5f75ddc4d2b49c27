package eventlog

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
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

// TestWordsAreFound checks that the full-text index and a full scan agree, whether the index is
// absent, behind, current, rebuilt, or in earlier segments.
func TestWordsAreFound(t *testing.T) {
	needs.Time(t)
	random := seedtest.Rand(t)
	l := openEvents(t, Config{SegmentBytes: 64 << 10})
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
				for q := (Query{Words: words, Limit: 60, Newest: newest}); ; {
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
	l = l.reopen()
	if err := l.IndexText(t.Context()); err != nil {
		t.Fatal(err)
	}
	compare("after a restart")
}

// TestIndexSkipsRows: a rare word is found within any bounds, in a fraction of the rows.
func TestIndexSkipsRows(t *testing.T) {
	needs.Time(t)
	random, l := seedtest.Rand(t), openEvents(t, Config{})
	const total = 20_000
	for from := 0; from < total; from += 250 {
		if err := l.IndexText(t.Context()); err != nil { // so the last events stay outside
			t.Fatal(err)
		}
		l.mustWrite(sampleEvents(250, from, l.node.NewID())...)
	}
	all, s := l.all(Query{}), l.segments[0]
	edge := func() model.EventKey {
		return s.text.filters[random.IntN(len(s.text.filters))].last + model.EventKey(random.IntN(3)-1)
	}
	for round := range 200 {
		q := Query{After: edge(), Before: edge(), Newest: random.IntN(2) == 0, Limit: total}
		if q.After > q.Before {
			q.Before = l.Last() + 1
		}
		at, _ := slices.BinarySearchFunc(all, []model.EventKey{q.After + 1, q.Before - 1, edge()}[round%3], func(e model.KeptEvent, key model.EventKey) int { return cmp.Compare(e.Key, key) })
		word := fmt.Sprint("u", at%977)
		q.Words = Words{word, "password"}

		want := 0
		for i := at % 977; i < total; i += 977 {
			if all[i].Key > q.After && all[i].Key < q.Before {
				want++
			}
		}
		page := &Page{}
		for q.After+1 < q.Before {
			if err := s.chunk(t.Context(), &q, page); err != nil {
				t.Fatal(err)
			}
		}
		if len(page.Events) != want || q.fetched > total/10 {
			t.Fatalf("%s is in %d events; found %d in %d rows", word, want, len(page.Events), q.fetched)
		}
	}
}

// TestManyStretches has more stretches than one statement reads, and half lack the severity.
func TestManyStretches(t *testing.T) {
	const apart, needles = 3 * maxFilterRows, 3 * maxKeyRanges
	l := openEvents(t, Config{})
	for i := range needles {
		events := slices.Repeat([]model.Event{{Name: "message", Severity: model.SeverityInfo, Message: "hay"}}, apart)
		if events[i%apart].Message = "needle"; i%2 == 0 {
			events[i%apart].Severity = model.SeverityError
		}
		l.mustWrite(events...)
	}
	if err := l.IndexText(t.Context()); err != nil {
		t.Fatal(err)
	}

	for least, want := range map[model.Severity]int{0: needles, model.SeverityNotice: needles / 2, model.SeverityError: needles / 2} {
		for _, newest := range []bool{false, true} {
			page, err := l.Read(t.Context(), Query{Words: Words{"needle"}, Least: least, Newest: newest})
			if err != nil || len(page.Events) != want {
				t.Errorf("from severity %d, newest first %v: %d events, want %d: %v", least, newest, len(page.Events), want, err)
			}
		}
	}
}

func TestIndexFilesOfEarlierReleasesAreRemoved(t *testing.T) {
	l := openEvents(t, Config{})
	for _, name := range []string{"00000001.text", "00000001.text-wal", "notes.text"} {
		if err := os.WriteFile(filepath.Join(l.dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	l.reopen()
	if left, _ := filepath.Glob(filepath.Join(l.dir, "*.text*")); len(left) != 1 || filepath.Base(left[0]) != "notes.text" {
		t.Errorf("left are %v", left)
	}
}

// FuzzWords compares splitting, folding and matching with their plain definitions. Compacted files
// depend on the splitting.
func FuzzWords(f *testing.F) {
	for _, text := range []string{"Link DOWN on Gi0/1: @AZ[`az{", "1234567  a\tb\u00a0 c         d", "ȺȺȺȺ İK \xff e\u0301tat 圧力…à", "\x7f\x00\x1f!      "} {
		f.Add(text, "down")
		f.Add("x"+text, "a")
	}
	f.Fuzz(func(t *testing.T, text, other string) {
		lower := strings.Map(unicode.ToLower, text)
		words := strings.FieldsFunc(lower, func(r rune) bool { return !continuesWord(r) })
		if got := string(appendWords(nil, []byte(text))); got != strings.Join(append(slices.Clone(words), ""), " ") {
			t.Errorf("%q has the words %q, not %q", text, words, got)
		}
		if got, want := string(appendFolded(nil, "."+text+".")), strings.Join(strings.Fields("."+strings.ReplaceAll(lower, "ς", "σ")+"."), " "); got != want {
			t.Errorf("%q is folded to %q, not %q", text, got, want)
		}
		for _, word := range append(strings.Fields(string(appendWords(nil, []byte(other)))), words...) {
			if found := (Words{word}).In(text); found != slices.Contains(words, word) && !strings.ContainsAny(word, "ςσ") {
				t.Errorf("%q in %q: %v", word, text, found)
			}
		}
	})
}

func BenchmarkIndexText(b *testing.B) {
	l := openEvents(b, Config{})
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

func TestFloodIsRecognised(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Log
		for _, c := range []struct {
			events uint64
			within time.Duration
			flood  bool
		}{{1000, time.Millisecond, false}, {5000, 100 * time.Millisecond, true}, {5000, time.Second, false}} {
			flooded := l.watchForFlood()
			l.total.Add(c.events)
			time.Sleep(c.within)
			if flooded() != c.flood {
				t.Errorf("%d events in %s: flood is %v", c.events, c.within, !c.flood)
			}
		}
	})
}

func TestWordsOfOtherScripts(t *testing.T) {
	l := openEvents(t, Config{BlockRows: 1})
	for _, text := range []string{"数据库连接失败", "用户admin从10.0.0.7登录", "ユーザーrootが接続", "การเชื่อมต่อล้มเหลว", "ΟΔΟΣ", "οδος 5", "administrator"} {
		l.mustWrite(model.Event{Name: "message", Severity: model.SeverityInfo, Message: text})
	}
	for i, prepare := range []func(context.Context) error{context.Context.Err, l.IndexText, l.Compact} {
		if err := prepare(t.Context()); err != nil {
			t.Fatal(err)
		}
		for query, want := range map[string]int{
			"连接": 1, "数据库连接失败": 1, "接连": 0, "接": 2, "admin": 1, "adm": 0, "10.0.0.7": 1, "户admin": 1, "户adm": 0, "root 接続": 1, "ล้มเหลว": 1, "οδος": 2, "ΟΔΟΣ": 2,
		} {
			words, err := ParseWords(query)
			if got := len(l.all(Query{Words: words})); err != nil || got != want {
				t.Errorf("stage %d: %s finds %d events, want %d: %v", i, query, got, want, err)
			}
		}
	}
}
