package settingsfile

import (
	"fmt"
	"testing"

	"banyan/model"
)

// planWindow returns the settings that a file sends for /w, which may exist.
func planWindow(t *testing.T, settings string, existing *Context, options Options) (sent string) {
	t.Helper()
	kind := &Kind{Name: "window", Creatable: true, Settings: []Setting{
		{Name: "at", Type: model.TypeString}, {Name: "timezone", Type: model.TypeString}, {Name: "open", Type: model.TypeBool, Default: model.Bool(true)},
	}}
	state := &State{Kinds: map[string]*Kind{kind.Name: kind}, Contexts: map[model.Path]*Context{}}
	if existing != nil {
		existing.Path, existing.Kind = model.MustPath("/w"), kind
		state.Contexts[existing.Path] = existing
	}
	file, err := Read("f.yaml", []byte("contexts: {/w: {kind: window, settings: {"+settings+"}}}"), nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := file.Plan(state, options)
	if err != nil {
		t.Fatal(err)
	}
	for _, batch := range plan.Batches {
		for _, a := range batch.Edits[0].Settings {
			sent += fmt.Sprintf(" %s=%s", a.Name, valueText(a.Value, kind.setting(a.Name)))
		}
	}
	return sent
}

func TestOldFileMeansWhatItDid(t *testing.T) {
	old := Options{Migrations: func(string) []Migration {
		return []Migration{{Setting: "start", MoveTo: "at"}, {Setting: "gone", Drop: true}, {Setting: "timezone", Pin: model.String("UTC"), Needs: "at"}}
	}}
	for settings, want := range map[string]string{
		"at: two":                " at=two timezone=UTC",
		"at: two, timezone: CET": " at=two timezone=CET",
		"start: two, gone: true": " at=two timezone=UTC",
		"open: false":            " open=false",
	} {
		if got := planWindow(t, settings, nil, old); got != want {
			t.Errorf("%s sends %q, want %q", settings, got, want)
		}
	}
}

func TestKeptSettingChangesOnlyWhereItIsNamed(t *testing.T) {
	for settings, want := range map[string]string{"": "", "open: true": " open=true", "open: ~": " open=true", "timezone: ~": "", "timezone: CET": " timezone=CET"} {
		existing := &Context{Values: map[string]model.Value{"open": model.Bool(false), "timezone": model.String("UTC")}, Kept: []string{"open", "timezone"}}
		if got := planWindow(t, settings, existing, Options{}); got != want {
			t.Errorf("%q sends %q, want %q", settings, got, want)
		}
	}
}

func TestAnotherNodeIsSentWhatIsTheDefaultHere(t *testing.T) {
	if here, there := planWindow(t, "open: true", nil, Options{}), planWindow(t, "open: true", nil, Options{ForOtherNode: true}); here != "" || there != " open=true" {
		t.Errorf("this node is sent %q, and another %q", here, there)
	}
}
