package help_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"banyan/internal/help"
	"banyan/internal/testing/needs"
)

// That every kind and built-in alert has a topic is tested in package server, which knows them.

func TestEveryTopicHasItsSection(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	visited := visitor{}
	for topic := range help.Topics {
		link := "/help/topic/" + topic
		visited.check(t, topic, resolve(t, link, get(site, link).Header().Get("Location")))
	}
}

var consoleSources = os.DirFS("../../console/src")

func consoleSource(t *testing.T, file string) string {
	t.Helper()
	source, err := fs.ReadFile(consoleSources, file)
	if err != nil {
		t.Fatal(err)
	}
	return string(source)
}

func TestEveryViewHasATopic(t *testing.T) {
	t.Parallel()
	id := regexp.MustCompile(`\b(?:id: |section\(|lazy\(|route\.view === )\s*'([\w-]+)'`)
	for _, file := range []string{"frame/views.ts", "frame/Frame.svelte"} {
		views := id.FindAllStringSubmatch(consoleSource(t, file), -1)
		if len(views) == 0 {
			t.Errorf("%s: the test finds no views", file)
		}
		for _, view := range views {
			if !help.HasTopic("view/" + view[1]) {
				t.Errorf("%s: add view/%s to topics.go", file, view[1])
			}
		}
	}
}

// withoutHelp are the dialogs that have no help link.
var withoutHelp = []string{
	"ui/Confirm.svelte",
	"forms/PathPicker.svelte",
	"history/RangeDialog.svelte",
	"history/VariablePicker.svelte",
}

func TestEveryFormHasATopic(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	literal := regexp.MustCompile(`["'](\b(?:view|admin|form|kind|alert)/[\w-]+)["']`)
	helpProperty := regexp.MustCompile(`\s(help=|\{help\})`)

	links := 0
	err := fs.WalkDir(consoleSources, ".", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(file) != ".svelte" {
			return err
		}

		source := consoleSource(t, file)
		lacksHelp := strings.Count(source, "</Dialog>") > len(helpProperty.FindAllString(source, -1))
		if lacksHelp && !slices.Contains(withoutHelp, file) {
			t.Errorf("%s: give the dialog a help topic from topics.go", file)
		}
		for _, topic := range literal.FindAllStringSubmatch(source, -1) {
			links++
			if !help.HasTopic(topic[1]) {
				t.Errorf("%s: add %s to topics.go", file, topic[1])
			}
		}
		return nil
	})
	if err != nil || links == 0 {
		t.Errorf("%d links, %v", links, err)
	}
}
