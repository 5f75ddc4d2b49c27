package exec

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
)

// TestEncoding also has a point with the name of that setting, which must keep working.
func TestEncoding(t *testing.T) {
	dir := t.TempDir()
	program := script(t, dir, "latin", `printf 'encoding=B\374ro\n'`)
	for encoding, want := range map[string]string{"auto": "check the setting encoding", "latin1": "Büro <nil>"} {
		settings, err := devices.Resolve(devices.Complete(schema), with(program, "encoding:string", "encoding", encoding))
		if err != nil {
			t.Fatal(err)
		}
		d, err := New(dir).Open(settings)
		if err != nil {
			t.Fatal(err)
		}

		r := devicetest.NewRecorder(d.(devices.Shaper).Shape())
		err = errors.Join(d.Poll(t.Context(), r), d.Close())
		if got := fmt.Sprintf("%s %v", r.Named("encoding").Value.Text(), err); !strings.Contains(got, want) {
			t.Errorf("%s: %s", encoding, got)
		}
	}
}
