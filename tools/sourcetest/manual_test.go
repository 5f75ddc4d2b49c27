package sourcetest

import (
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"banyan/internal/testing/needs"
)

func TestLinksOfTheInstalledManual(t *testing.T) {
	needs.Time(t)
	dir := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "../install-manual", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	relative, links := regexp.MustCompile(`\]\(([\w./-]+)[#)]`), 0
	err := fs.WalkDir(os.DirFS(dir), ".", func(page string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(page) != ".md" {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, page))
		for _, link := range relative.FindAllStringSubmatch(string(text), -1) {
			links++
			if _, err := os.Stat(filepath.Join(dir, filepath.Dir(page), link[1])); err != nil {
				t.Errorf("%s links to %s, which tools/install-manual does not install", page, link[1])
			}
		}
		return err
	})
	if err != nil || links == 0 {
		t.Errorf("%d links, %v", links, err)
	}
}

var (
	fenceOrComment = regexp.MustCompile("(?ms)^ *```.*?^ *```|^<!--.*?-->")
	codeSpan       = regexp.MustCompile("`[^`\n]*(?:\n[^`\n]+)?`")
	linkTarget     = regexp.MustCompile(`(?m)(?:\]\(|^\[[^\]^\n]+\]: +)([^\s)]+)`)
	headingLine    = regexp.MustCompile(`(?m)^#{1,6} +(.*\S)`)
	notInAnchor    = regexp.MustCompile(`\]\([^)]*\)|[^\pL\pN _-]`)
)

// readProse returns a Markdown page without its code blocks and comments.
func readProse(files fs.FS, page string) (string, error) {
	text, err := fs.ReadFile(files, page)
	return fenceOrComment.ReplaceAllString(string(text), ""), err
}

// headingAnchors returns the anchors that GitHub gives to the headings of a page.
func headingAnchors(prose string) map[string]bool {
	anchors := map[string]bool{}
	for _, heading := range headingLine.FindAllStringSubmatch(prose, -1) {
		base := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading[1]), ""), " ", "-")
		anchor := base
		for n := 1; anchors[anchor]; n++ {
			anchor = fmt.Sprintf("%s-%d", base, n)
		}
		anchors[anchor] = true
	}
	return anchors
}

// checkLink fails if a link on a page names a missing file or heading. It skips external links.
// anchors caches the anchors of each page.
func checkLink(files fs.FS, anchors map[string]map[string]bool, page, link string) error {
	target, err := url.Parse(link)
	if err != nil || target.IsAbs() {
		return err
	}
	if target.Path != "" {
		page = path.Join(path.Dir(page), target.Path)
	}
	if target.Fragment == "" || path.Ext(page) != ".md" {
		_, err := fs.Stat(files, page)
		return err
	}

	if anchors[page] == nil {
		prose, err := readProse(files, page)
		if err != nil {
			return err
		}
		anchors[page] = headingAnchors(prose)
	}
	if !anchors[page][target.Fragment] {
		return fmt.Errorf("%s has no such heading", page)
	}
	return nil
}

// brokenLinks checks every Markdown page, except in dependencies and build output.
func brokenLinks(files fs.FS) (problems []string, checked int, err error) {
	anchors := map[string]map[string]bool{}
	err = fs.WalkDir(files, ".", func(page string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			switch entry.Name() {
			case ".git", "bin", "dist", "node_modules", "test-results":
				return fs.SkipDir
			}
		}
		if path.Ext(page) != ".md" {
			return nil
		}

		prose, err := readProse(files, page)
		for _, link := range linkTarget.FindAllStringSubmatch(codeSpan.ReplaceAllString(prose, ""), -1) {
			checked++
			if err := checkLink(files, anchors, page, link[1]); err != nil {
				problems = append(problems, fmt.Sprintf("%s links to %s: %v", page, link[1], err))
			}
		}
		return err
	})
	return problems, checked, err
}

func TestMarkdownLinks(t *testing.T) {
	needs.Time(t)
	problems, checked, err := brokenLinks(os.DirFS(root))
	if err != nil || checked == 0 {
		t.Fatalf("%d links, %v", checked, err)
	}
	for _, problem := range problems {
		t.Error(problem)
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	const target = "# To 0.3.0\n## `max_bytes`, again\n## Twice\n## Twice\n```sh\n# comment\n```\n"
	for text, want := range map[string]int{
		"[a](../b.md#to-030) [a](../b.md#max_bytes-again)": 0,
		"[a](../b.md#twice-1) [a](https://example.org/#x)": 0,
		"# Own\n[a](#own) `[a](code)`\n```\n[a](b)\n```\n": 0,

		"[a](b.md)":            1,
		"![a](gone.png)":       1,
		"[`a`](#gone)":         1,
		"[a]: gone.md":         1,
		"[a](../b.md#twice-2)": 1,
		"[a](../b.md#comment)": 1,
	} {
		files := fstest.MapFS{"docs/a.md": {Data: []byte(text)}, "b.md": {Data: []byte(target)}}
		if problems, _, err := brokenLinks(files); err != nil || len(problems) != want {
			t.Errorf("%q: got %q, %v; want %d problems", text, problems, err, want)
		}
	}
}
