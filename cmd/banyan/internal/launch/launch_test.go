package launch

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/release"
	"banyan/internal/testing/needs"
	"banyan/model"
)

func TestATrialEndsAfterTenLinkedMinutes(t *testing.T) {
	// Each character is a minute: L linked, u not linked, . silent, and x exits.
	for minutes, want := range map[string]string{
		"LLLLLLLLLLLL":           "10m0s <nil>",
		"...LLLLLuuuuuLLLLLLL":   "18m0s <nil>",
		"............":           "10m0s it did not start",
		"uuuuuuuuuuuu":           "10m0s it was not linked",
		"LLLLLLLLLuuuuuuuuuuuLL": "19m0s it was not linked",
		"LLLLLLLLL...LL":         "11m0s it did not respond",
		"LLx":                    "2m0s it exited",
	} {
		synctest.Test(t, func(t *testing.T) {
			began, reports := time.Now(), make(chan bool, 60*len(minutes))
			go func() {
				defer close(reports)
				for second := range 60 * len(strings.TrimSuffix(minutes, "x")) {
					time.Sleep(time.Second)
					if minutes[second/60] != '.' {
						reports <- minutes[second/60] == 'L'
					}
				}
			}()
			err := awaitVerdict(t.Context(), 10*time.Minute, reports)
			if got := fmt.Sprint(time.Since(began).Round(time.Minute), err); !strings.HasPrefix(got, want) {
				t.Errorf("%s: %s", minutes, got)
			}
			time.Sleep(time.Hour)
		})
	}
}

func TestRootRunsNoProgramOfAnotherUser(t *testing.T) {
	needs.Root(t)
	l := &Launcher{Version: "1.0.0", Config: t.TempDir()}
	l.Data = t.TempDir()
	if err := os.Mkdir(l.folder().Path(), 0o700); err != nil {
		t.Fatal(err)
	}
	l.save(release.State{Current: "1.1.0"})

	for _, path := range []string{l.Config, l.Data, l.folder().Path()} {
		if err := os.Chown(path, 12345, -1); err != nil {
			t.Fatal(err)
		}
		if _, err := l.Choose(t.Context()); model.KindOf(err) != model.KindDenied {
			t.Errorf("%s: %v", path, err)
		}
		_ = os.Chown(path, 0, -1)
	}
}

func TestAContainerSaysHowItIsUpgraded(t *testing.T) {
	t.Setenv("BANYAN_CONTAINER", "1")
	if host, err := new(Launcher).Choose(t.Context()); err != nil || !strings.Contains(host.Refusal, "replacing its image") {
		t.Error(host, err)
	}
}
