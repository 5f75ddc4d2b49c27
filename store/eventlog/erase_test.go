package eventlog

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"banyan/model"
	"banyan/store"
)

func TestErasureBlanksOnlyItsEventsOnDisk(t *testing.T) {
	l, _ := backedUpHourly(t, 2)
	gone, stays := l.node.NewID(), l.node.NewID()
	write := func(of model.ContextID, text string) {
		l.mustWrite(model.Event{
			Context: of, Time: arrival, Severity: model.SeverityInfo, Name: text, Source: text, Message: text, Raw: []byte("<1>" + text),
			Fields: []model.Argument{{Name: text, Value: model.String(text)}},
		})
	}
	for _, then := range []func(){l.mustCompact, l.mustSeal, func() {}} {
		write(gone, "hush")
		write(stays, "public")
		then()
	}
	want := l.all(Query{})

	order, _ := json.Marshal(Erasure{Contexts: []model.ContextID{gone}, Through: l.Last().Time() + model.Time(time.Second)})
	tx, err := l.node.Begin()
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	_, err = tx.Apply(&store.Commit{Class: store.ClassSettings, Time: arrival, Changes: []store.Change{store.PutRecord{Space: ErasureSpace, Key: "1", Value: order}}})
	if err == nil {
		_, err = tx.Commit(l.node.FirstChange())
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Maintain(t.Context()); err != nil || !l.IsErased(gone) || l.IsErased(stays) {
		t.Fatalf("%v; erased: %v, the other: %v", err, l.IsErased(gone), l.IsErased(stays))
	}
	for i := range want {
		if e := &want[i].Event; e.Context == gone {
			*e = model.Event{Context: gone, Time: e.Time, Severity: e.Severity, Name: "erased", Source: "erased"}
			e.Context.Number = blankContext
		}
	}
	l.mustHave("after the erasure", want)
	files, _ := filepath.Glob(filepath.Join(l.dir, "*"))
	for _, file := range files {
		if content, _ := os.ReadFile(file); bytes.Contains(content, []byte("hush")) {
			t.Errorf("%s still has the text", file)
		}
	}

	l = l.reopen()
	l.mustHave("after a restart", want)
	restored := model.Event{Context: gone, Time: arrival, Severity: model.SeverityInfo, Name: "message", Message: "after a restore"}
	if _, err := l.Write([]*Recording{{Arrived: arrival + model.Time(24*time.Hour), Events: []model.Event{restored}}}); err != nil {
		t.Fatal(err)
	}
	want = l.all(Query{})
	if err := l.Maintain(t.Context()); err != nil {
		t.Fatal(err)
	}
	l.mustHave("with a later event", want)
}
