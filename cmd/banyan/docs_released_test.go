package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// upgradeSteps lists the examples of the last release's manual that differ today. Each replaces a text of a
// page as the changelog says, which must have the words in logged.
var upgradeSteps = []struct{ page, old, now, logged string }{
	{"when-things-change.md", "/sites/kiel /regions/north/kiel --dry-run", "/sites/kiel /regions/north/kiel --dry-run --rights=false", "--rights=false"},
	{"when-things-change.md", "Access rules and exports follow a move only with --rights.", "...", "Rules and exports follow `move`"},
	{"when-things-change.md", "--mount /sites/laboe > token", "--mount /sites/laboe --continues > token", "the flag `--continues`"},
	{"events.md", "--stdin table < owners.csv\n", "--stdin table < owners.csv\n...\n", "which columns it used"},
	{"lists.md", "low-first > meter.yaml\n", "low-first > meter.yaml\n...\n", "which columns it used"},
	{"backup.md", "monday.banyan --dir restored", "monday.banyan --credentials keep --dir restored", "`--credentials keep`"},
}

// TestHeavyExamplesOfTheLastRelease runs the examples of that release's manual with today's program.
func TestHeavyExamplesOfTheLastRelease(t *testing.T) {
	needs.Time(t)
	release := os.Getenv("BANYAN_RELEASE")
	if release == "" {
		t.Skip("run by make compat-all")
	}
	if release != os.Getenv("BANYAN_PREVIOUS") {
		return
	}
	t.Parallel()
	changelog, err := os.ReadFile("../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	newest := strings.Split(string(changelog), "\n## ")[1]

	pages := 0
	err = filepath.WalkDir(filepath.Join(release, "src", "docs"), func(page string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && entry.Name() == "networks": // they need that release's topology files
			return fs.SkipDir
		case filepath.Ext(page) != ".md":
			return nil
		}
		source, err := os.ReadFile(page)
		text := string(source)
		for _, step := range upgradeSteps {
			if step.page != entry.Name() {
				continue
			}
			if !strings.Contains(text, step.old) || !strings.Contains(newest, step.logged) {
				t.Errorf("%s lacks %q, or the changelog lacks %q", page, step.old, step.logged)
			}
			text = strings.ReplaceAll(text, step.old, step.now)
		}
		if runExamples(t, page, text) {
			pages++
		}
		return err
	})
	if err != nil || pages == 0 {
		t.Fatalf("%d pages have examples: %v", pages, err)
	}
}
