package auth

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"banyan/tree"
)

var (
	allDown = Verdict{Skipped: true}
	oneDown = Verdict{Skipped: true, Searched: true}
	allUp   = Verdict{Searched: true}
)

// failAttempts returns how many attempts could try a local password, and how many asked the directories.
func failAttempts(l *lockout, count int, name func(int) string, v Verdict) (local, asked int) {
	for i := range count {
		a, err := l.beginAttempt(name(i), "192.0.2.1:1")
		if err != nil {
			continue
		}
		asked++
		if a.locked == nil {
			local++
		}
		l.attemptFailed(a, &v)
	}
	return local, asked
}

func TestOutageLocksOnlyLocalPasswords(t *testing.T) {
	oneName := func(int) string { return "ann" }
	manyNames := func(i int) string { return fmt.Sprint("user", i) }
	for _, test := range []struct {
		what                     string
		name                     func(int) string
		during                   Verdict
		local, asked, askedAfter int
	}{
		{"one name, no outage", oneName, allUp, MostTries, MostTries, 0},
		{"one name", oneName, allDown, MostTries, 200, MostTriesOfSource},
		{"many names", manyNames, allDown, MostTriesOfSource, 200, MostTriesOfSource},
		{"many names, one directory up", manyNames, oneDown, MostTriesOfSource, MostTriesOfSource, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := &lockout{now: time.Now}
			for range 2 { // all is forgotten after the window
				local, asked := failAttempts(l, 200, test.name, test.during)
				localAfter, askedAfter := failAttempts(l, 200, test.name, allUp)
				if got := [4]int{local, asked, localAfter, askedAfter}; got != [4]int{test.local, test.asked, 0, test.askedAfter} {
					t.Errorf("%s: %v", test.what, got)
				}
				time.Sleep(lockoutWindow)
			}
		})
	}
}

func TestNamesakeGainsNoGuessFromAnOutage(t *testing.T) {
	l := &lockout{now: time.Now}
	admin := func(int) string { return "admin" }
	failAttempts(l, MostTries, admin, allDown)
	a, err := l.beginAttempt("admin", "192.0.2.1:1")
	if err != nil {
		t.Fatal(err)
	}
	l.attemptSucceeded(a, &Identity{Provider: &tree.Context{}}, true)
	if local, _ := failAttempts(l, 1, admin, allUp); local != 0 {
		t.Error("a sign-in at the directory has unlocked the local password")
	}
}
