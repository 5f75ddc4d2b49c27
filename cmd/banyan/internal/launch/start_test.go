package launch

import (
	"context"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"banyan/internal/release"
	"banyan/internal/release/formats"
	"banyan/internal/release/releasetest"

	"github.com/hashicorp/go-hclog"
)

type noManager struct{}

func (noManager) Notify(...string) error                               { return nil }
func (noManager) Watchdog(context.Context, func(context.Context) bool) {}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// withDownload returns a launcher of version 1.0.0 that has downloaded 1.1.0.
func withDownload(t *testing.T, state release.State) *Launcher {
	return withRelease(t, releasetest.New("1.1.0"), state)
}

func withRelease(t *testing.T, r releasetest.Release, state release.State) *Launcher {
	file := filepath.Join(t.TempDir(), "banyan.gz")
	l := &Launcher{Version: "1.0.0", Config: t.TempDir(), Data: t.TempDir(), Keys: r.Key, Service: noManager{}, Log: hclog.NewNullLogger()}
	must(t, os.WriteFile(file, r.File, 0o600))
	must(t, l.folder().Unpack(r.Signed, r.Key, file))
	must(t, l.folder().Save(state))
	return l
}

// outcomeOf returns why a start has not ended in the downloaded version.
func outcomeOf(t *testing.T, l *Launcher) string {
	host, err := l.Choose(t.Context())
	must(t, err)
	if state, _ := l.folder().Load(); state.Failed != nil {
		return state.Failed.Cause
	}
	return host.Problem
}

// attempted shows that the launcher has tried to run the program.
const attempted = "exec format error"

func TestADownloadIsVerifiedAtEachStart(t *testing.T) {
	extend := func(name string) func(*Launcher) {
		return func(l *Launcher) {
			path := l.folder().Path("programs", "1.1.0", name)
			content, err := os.ReadFile(path)
			must(t, err)
			must(t, os.WriteFile(path, append(content, ' '), 0o600))
		}
	}

	for want, change := range map[string]func(*Launcher){
		attempted:                          func(*Launcher) {},
		"not in this node's upgrades.keys": func(l *Launcher) { l.Keys = releasetest.New("1.1.0").Key },
		"changed after it was signed":      extend(release.ManifestFile),
		"does not match the checksum":      extend("banyan"),
	} {
		for _, state := range []release.State{{Current: "1.1.0"}, {Trial: &release.Trial{Version: "1.1.0"}}} {
			l := withDownload(t, state)
			change(l)
			if got := outcomeOf(t, l); !strings.Contains(got, want) {
				t.Errorf("on trial: %t: got %q, want %q", state.Trial != nil, got, want)
			}
		}
	}
}

func TestADownloadThatIsNotNewerDoesNotRun(t *testing.T) {
	for _, installed := range []string{"1.1.0", "1.2.0"} {
		for _, state := range []release.State{{Current: "1.1.0"}, {Trial: &release.Trial{Version: "1.1.0"}}} {
			l := withDownload(t, state)
			l.Version = installed
			if got := outcomeOf(t, l); got != "" {
				t.Errorf("%s is installed, on trial: %t: %s", installed, state.Trial != nil, got)
			}
		}
	}
}

// hostsOnTrial keeps the garbage collector from closing reportFD, which is another file in a test.
var hostsOnTrial []*release.Host

func TestAVersionOnTrialIsHeldToTheFormatsBefore(t *testing.T) {
	before := formats.Set{Program: "1.0.0", Layouts: map[string]int{"node": 3}, Kinds: map[string][]string{"folder": {"tags"}}}
	l := withDownload(t, release.State{Trial: &release.Trial{Version: "1.1.0", Formats: before}})
	l.Version = "1.1.0"
	t.Setenv(trialVariable, "1")
	defer formats.Hold(nil)

	host, err := l.Choose(t.Context())
	must(t, err)
	hostsOnTrial = append(hostsOnTrial, host)
	if held := formats.Held(); !reflect.DeepEqual(held, &before) {
		t.Errorf("it is held to %+v", held)
	}
}
