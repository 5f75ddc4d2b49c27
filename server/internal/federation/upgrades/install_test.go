package upgrades

import (
	"reflect"
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/release"
	"banyan/internal/release/formats"
	"banyan/internal/release/releasetest"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/store"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// installAt has a node of version 1.1.0 install a release. It returns the answer, and the trial that was stored.
func installAt(t *testing.T, version, downloaded string) (string, *release.Trial) {
	r := releasetest.New(version)
	kinds := controller.Kinds{"pump": {Schema: &model.Schema{Settings: []model.Setting{{Name: "speed"}}}}}
	env := controller.Env{Version: "1.1.0", Dir: t.TempDir(), Log: hclog.NewNullLogger(), Tree: tree.New(tree.Config{}), Kinds: kinds}
	s := New(Config{Env: env, Keys: r.Key, Host: &release.Host{}})
	if _, err := s.files.Receive(r.Digest, 0, r.File); err != nil {
		t.Fatal(err)
	}
	if err := s.folder.Save(release.State{Current: downloaded}); err != nil {
		t.Fatal(err)
	}

	given := controller.Arguments{"manifest": model.String(r.Manifest), "signature": model.String(r.Signature)}
	results, err := s.install(t.Context(), access.Principal{}, given)
	if err != nil {
		t.Fatal(err)
	}
	state, err := s.folder.Load()
	if err != nil {
		t.Fatal(err)
	}

	got := controller.ArgumentsOf(results)
	return got["state"].Text() + ": " + got["detail"].Text(), state.Trial
}

func TestOnlyANewerVersionIsInstalled(t *testing.T) {
	for _, c := range []struct{ version, downloaded, want string }{
		{"1.0.9", "", "refused: 1.0.9 is not newer than its version 1.1.0"},
		{"1.1.0~rc1", "", "refused: 1.1.0~rc1 is not newer than its version 1.1.0"},
		{"1.1.0", "", "upgraded: "},
		{"1.2.0", "1.3.0", "refused: 1.2.0 is not newer than its downloaded version 1.3.0"},
		{"1.2.0", "1.2.0", "trial: "}, // repairs a damaged download
		{"1.1.10", "", "trial: "},
		{"1.10.0", "", "refused: 1.10.0 is more than one release after its version 1.1.0: upgrade it one release at a time"},
	} {
		got, trial := installAt(t, c.version, c.downloaded)
		if got != c.want || (trial != nil) != strings.HasPrefix(c.want, stateTrial) {
			t.Errorf("got %q and the trial %+v, want %q", got, trial, c.want)
		}
	}
}

func TestATrialRecordsTheFormatsOfTheVersionBefore(t *testing.T) {
	want := formats.Set{Program: "1.1.0", Layouts: store.Layouts(), Kinds: map[string][]string{"pump": {"speed"}}, Release: releases.Current.String()}
	if got, trial := installAt(t, "1.2.0", ""); trial == nil || !reflect.DeepEqual(trial.Formats, want) {
		t.Errorf("got %q and the trial %+v, want the formats %+v", got, trial, want)
	}
}
