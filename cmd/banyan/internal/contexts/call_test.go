package contexts

import (
	"strings"
	"testing"

	"banyan/cmd/banyan/internal/cli"
)

func TestPutRefusesWhatIsNotUTF8(t *testing.T) {
	for _, given := range []string{"body=\xff", "body:=\"\xff\"", `body:="\udcff"`, "--stdin=body", "--values=-"} {
		cmd := newCall(&cli.Invocation{In: strings.NewReader("{\n\"body\": \"M\xfcller\"}")})
		if err := cmd.ParseFlags([]string{"/queues/q:put", given}); err != nil {
			t.Fatal(err)
		}
		if err := cmd.RunE(cmd, cmd.Flags().Args()); err == nil || !strings.Contains(err.Error(), "UTF-8") {
			t.Errorf("%q: got %v", given, err)
		}
	}
}
