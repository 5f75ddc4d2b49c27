package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
)

func newMan() *cobra.Command {
	return &cobra.Command{
		Use:     "man DIR",
		Short:   "Write the man pages into a directory",
		Long:    "Write a man page for each command into DIR, which is created if necessary.",
		Example: "  banyan man ~/.local/share/man/man1",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return err
			}
			return writeManPages(args[0], cmd.Root())
		},
	}
}

func manName(cmd *cobra.Command) string { return strings.ReplaceAll(cmd.CommandPath(), " ", "-") }

// writeManPages writes the pages of a command and of all below it. They carry no date, so that
// packages are reproducible.
func writeManPages(dir string, cmd *cobra.Command) error {
	var page strings.Builder
	fmt.Fprintf(&page, ".TH %q 1 \"\" %q \"Banyan Manual\"\n", strings.ToUpper(manName(cmd)), "banyan "+version)
	fmt.Fprintf(&page, ".SH NAME\n%s \\- %s\n", roff(manName(cmd)), roff(cmd.Short))
	// Help texts are laid out by hand, with columns, so they are not filled.
	section := func(title, text string) {
		if text = strings.TrimRight(text, "\n"); text != "" {
			fmt.Fprintf(&page, ".SH %s\n.nf\n%s\n.fi\n", title, roff(text))
		}
	}
	section("SYNOPSIS", cmd.UseLine())
	section("DESCRIPTION", cmd.Long)
	section("OPTIONS", cmd.LocalFlags().FlagUsagesWrapped(92))
	section("EXAMPLES", cmd.Example)
	page.WriteString(".SH SEE ALSO\n")
	if cmd.HasParent() {
		fmt.Fprintf(&page, ".TP\n.BR %s (1)\n%s\n", roff(manName(cmd.Root())), "Global options, environment and exit codes")
	}
	for _, below := range cmd.Commands() {
		if !below.IsAvailableCommand() {
			continue
		}
		fmt.Fprintf(&page, ".TP\n.BR %s (1)\n%s\n", roff(manName(below)), roff(below.Short))
		if err := writeManPages(dir, below); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(dir, manName(cmd)+".1"), []byte(page.String()), 0o644)
}

// roff escapes text, so that no line is taken for a request and examples can be pasted into a shell.
var roff = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "~", `\(ti`, "^", `\(ha`, "\n.", "\n\\&.").Replace
