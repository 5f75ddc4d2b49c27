package settingsfile

import (
	"fmt"
	"strings"
	"testing"

	"banyan/model"
)

func TestMaskedSecretsAreNoDrift(t *testing.T) {
	const plain, masked = "http://h/?token=tulip", "http://h/?token=~masked~"
	kind := &Kind{Name: "http", Settings: []Setting{{Name: "url", Type: model.TypeString}}}
	for _, test := range []struct {
		present, desired string
		Options
		edits, uncompared int
	}{
		{present: masked, desired: masked, Options: Options{RenewMasked: true}},
		{present: plain, desired: masked, Options: Options{RenewSecrets: true}},
		{present: masked, desired: plain, uncompared: 1},
		{present: masked, desired: plain, Options: Options{RenewMasked: true}, edits: 1},
		{present: masked, desired: plain, Options: Options{RenewSecrets: true}, edits: 1},
		{present: masked, desired: plain + "&a=1", edits: 1},
		{present: plain, desired: plain + "2", edits: 1},
	} {
		state := empty()
		state.put(&Context{Path: model.MustPath("/devices/a"), Kind: kind, Values: map[string]model.Value{"url": model.String(test.present)}})
		file, err := Read("f.yaml", []byte("contexts: {/devices/a: {kind: http, settings: {url: '"+test.desired+"'}}}"), readNothing)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := file.Plan(state, test.Options)
		if err != nil {
			t.Fatal(err)
		}
		if plan.Edits() != test.edits || len(plan.Masked) != test.uncompared || strings.Contains(fmt.Sprint(plan.Lines()), "tulip") {
			t.Errorf("%+v: %v, %v", test, plan.Lines(), plan.Masked)
		}
	}
}
