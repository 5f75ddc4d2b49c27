package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// sharedTopics lists the help that the command reference prints once, at its end. Each topic is taken
// from one command. A command with an identical flag or paragraph links to the topic instead.
var sharedTopics = []struct {
	title     string
	command   string
	flags     string
	paragraph string // its first words
}{
	{"Actions on alerts", "alerts ack", "comment", "If the node that owns the alert"},
	{"Alerts of a period", "alerts closed", "path until", "Standard error names"},
	{"Cluster members", "cluster init", "address listen member", ""},
	{"Event filters", "events search", "anywhere log name path severity since source text until where", ""},
	{"Host names", "setup", "host", ""},
	{"Incident notes", "incidents ack", "note", ""},
	{"Labels", "create", "label", ""},
	{"Link options", "join", "export mount proxy proxy-password-file proxy-user right secrets", ""},
	{"Network folder", "topology up", "dir", ""},
	{"Output files", "report", "format output", "--output writes a file"},
	{"Queued requests", "set", "until wait", ""},
	{"Settings files", "apply", "", "FILE has the format"},
	{"Sorting", "ls", "sort", ""},
	{"Values from JSON or standard input", "set", "stdin values", ""},
}

// sharedHelp is the text of one of sharedTopics.
type sharedHelp struct {
	title     string
	flags     *pflag.FlagSet
	paragraph string
}

func findSharedHelp(root *cobra.Command) (shared []sharedHelp) {
	for _, topic := range sharedTopics {
		cmd, _, err := root.Find(strings.Fields(topic.command))
		if err != nil {
			panic(err)
		}

		help := sharedHelp{title: topic.title, flags: &pflag.FlagSet{SortFlags: true}}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if slices.Contains(strings.Fields(topic.flags), f.Name) {
				help.flags.AddFlag(f)
			}
		})
		for _, paragraph := range paragraphsOf(cmd) {
			if topic.paragraph != "" && strings.HasPrefix(paragraph, topic.paragraph) {
				help.paragraph = paragraph
			}
		}
		shared = append(shared, help)
	}
	return shared
}

// withoutSharedHelp returns the paragraphs and flags that are a command's own, and links to the others.
func withoutSharedHelp(cmd *cobra.Command, shared []sharedHelp) (paragraphs []string, flags *pflag.FlagSet, links []string) {
	paragraphs = paragraphsOf(cmd)
	if parent := cmd.Parent(); cmd.Long != "" && cmd.Long == parent.Long {
		paragraphs = nil
		links = append(links, "the description of "+headingLink(parent.CommandPath()))
	}

	flags = &pflag.FlagSet{SortFlags: true}
	names := make([][]string, len(shared))
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		i := slices.IndexFunc(shared, func(help sharedHelp) bool { return help.hasFlag(f) })
		if i < 0 {
			flags.AddFlag(f)
			return
		}
		names[i] = append(names[i], "`--"+f.Name+"`")
	})

	for i, help := range shared {
		if at := slices.Index(paragraphs, help.paragraph); at >= 0 {
			paragraphs = slices.Delete(paragraphs, at, at+1)
			names[i] = slices.Insert(names[i], 0, "the note")
		}
		if len(names[i]) > 0 {
			links = append(links, fmt.Sprintf("%s (%s)", headingLink(help.title), strings.Join(names[i], ", ")))
		}
	}
	return paragraphs, flags, links
}

// hasFlag reports whether the topic has a flag that is described exactly as f is.
func (h sharedHelp) hasFlag(f *pflag.Flag) bool {
	own := h.flags.Lookup(f.Name)
	return own != nil && flagUsage(own) == flagUsage(f)
}

func writeSharedHelp(page *strings.Builder, shared []sharedHelp) {
	page.WriteString("## Shared flags and notes\n\nA command's section names those that apply to it. Its `--help` prints them in full.\n\n")
	for _, help := range shared {
		var parts []string
		if help.paragraph != "" {
			parts = append(parts, help.paragraph)
		}
		if help.flags.HasAvailableFlags() {
			parts = append(parts, flagList(help.flags))
		}
		fmt.Fprintf(page, "### %s\n\n", help.title)
		codeBlock(page, strings.Join(parts, "\n\n"))
	}
}

func paragraphsOf(cmd *cobra.Command) []string {
	if cmd.Long == "" {
		return nil
	}
	return strings.Split(cmd.Long, "\n\n")
}

func flagList(flags *pflag.FlagSet) string {
	return "Flags:\n" + strings.TrimRight(flags.FlagUsages(), "\n")
}

func flagUsage(f *pflag.Flag) string {
	var alone pflag.FlagSet
	alone.AddFlag(f)
	return alone.FlagUsages()
}

func headingLink(heading string) string {
	return fmt.Sprintf("[%s](#%s)", heading, strings.ToLower(strings.ReplaceAll(heading, " ", "-")))
}
