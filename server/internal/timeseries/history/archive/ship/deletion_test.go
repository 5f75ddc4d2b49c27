package ship

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

type noFile struct{ File }

func (noFile) Write(context.Context, func(context.Context, SQL) error) error { return nil }

func TestDeletionWaitsForConnectedMembers(t *testing.T) {
	for want, then := range map[time.Duration]func(*Log, *Asker){
		time.Second:     func(l *Log, a *Asker) { a.Asked(&Want{Deletions: l.digest()}) },
		2 * time.Second: func(_ *Log, a *Asker) { a.Close() },
		confirmWithin:   func(*Log, *Asker) {},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := New(Config{Role: Leader, File: noFile{}, Now: func() int64 { return 100 }})
			asker, began := l.NewAsker(), time.Now()
			asker.Asked(&Want{})
			defer time.AfterFunc(want-time.Millisecond, func() { then(l, asker) }).Stop()
			err := l.Delete(t.Context(), Deletion{From: 1, Until: 2}, func() error { return nil })
			if took := time.Since(began); err != nil || took != want {
				t.Errorf("it took %s, want %s: %v", took, want, err)
			}
		})
	}
}
