package contexts

import (
	"slices"
	"strings"
	"testing"

	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

// FuzzSelection: a value from standard input never counts as one of the command line, and every other does.
func FuzzSelection(f *testing.F) {
	f.Add("/sites/**\n/a\npoll_interval=1s\nkey:=null", "s3cret\n")
	f.Add("/a:b\npassword=x", "")
	f.Fuzz(func(t *testing.T, line, piped string) {
		cmd := &cobra.Command{Use: "x"}
		_, pairs, err := parseSelection(cmd, strings.Split(line, "\n"))
		if err != nil {
			return
		}
		c := &cli.Invocation{In: strings.NewReader(piped)}
		given, exposed, err := readSelectionValues(c, cmd, pairs, &cli.NamedFlags{Secret: "password"}, "")
		if err != nil {
			return
		}
		for name := range given.Texts {
			if slices.Contains(exposed, name) == (name == "password") {
				t.Errorf("of %q, these count as arguments: %q", given.Names(), exposed)
			}
		}
	})
}
