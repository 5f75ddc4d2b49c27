package main

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

var referenceFile = flag.String("cli-reference", "", "write the command reference to this file")

// TestCLIReference checks that docs/reference/cli.md matches the commands' help texts. With
// -cli-reference it writes the page instead, which is how tools/generate builds it.
func TestCLIReference(t *testing.T) {
	page := reference(newRoot(&cli.Invocation{}))
	if *referenceFile != "" {
		if err := os.WriteFile(*referenceFile, []byte(page), 0o600); err != nil {
			t.Fatal(err)
		}
		return
	}
	committed, err := os.ReadFile("../../docs/reference/cli.md")
	if err != nil {
		t.Fatal(err)
	}
	if string(committed) != page {
		t.Error("docs/reference/cli.md is stale: run 'make gen' or 'tools/generate --cli'")
	}
}

// reference renders the command tree as Markdown: an index by group, every command, and then
// the flags and paragraphs that several commands share.
func reference(root *cobra.Command) string {
	var page strings.Builder
	page.WriteString("<!-- Generated from the help texts in cmd/banyan by `make gen`. Do not edit. -->\n\n")
	page.WriteString("# Command reference\n\n")
	codeBlock(&page, root.Long)
	codeBlock(&page, "Global flags:\n"+root.PersistentFlags().FlagUsages())
	for _, group := range root.Groups() {
		fmt.Fprintf(&page, "| %s | |\n| --- | --- |\n", strings.TrimSuffix(group.Title, ":"))
		for _, cmd := range root.Commands() {
			if cmd.GroupID == group.ID && cmd.IsAvailableCommand() {
				fmt.Fprintf(&page, "| [%[1]s](#banyan-%[1]s) | %s |\n", cmd.Name(), cmd.Short)
			}
		}
		page.WriteString("\n")
	}
	shared := findSharedHelp(root)
	referenceBelow(&page, root, "##", shared)
	writeSharedHelp(&page, shared)
	return strings.TrimSuffix(page.String(), "\n")
}

func referenceBelow(page *strings.Builder, parent *cobra.Command, heading string, shared []sharedHelp) {
	for _, cmd := range parent.Commands() {
		if !cmd.IsAvailableCommand() {
			continue
		}
		fmt.Fprintf(page, "%s %s\n\n%s.\n\n", heading, cmd.CommandPath(), cmd.Short)
		paragraphs, flags, links := withoutSharedHelp(cmd, shared)

		// Help texts are plain text: Markdown would misread patterns such as /devices/**.
		parts := append([]string{parent.CommandPath() + " " + cmd.Use}, paragraphs...)
		if flags.HasAvailableFlags() {
			parts = append(parts, flagList(flags))
		}
		if cmd.Example != "" {
			parts = append(parts, "Examples:\n"+cmd.Example)
		}
		codeBlock(page, strings.Join(parts, "\n\n"))
		if len(links) > 0 {
			fmt.Fprintf(page, "Shared: %s.\n\n", strings.Join(links, "; "))
		}
		referenceBelow(page, cmd, "###", shared)
	}
}

func codeBlock(page *strings.Builder, text string) {
	fmt.Fprintf(page, "```text\n%s\n```\n\n", strings.TrimRight(text, "\n"))
}
