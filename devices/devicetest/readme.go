package devicetest

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func (s *suite) checkReadme(t *testing.T) {
	text, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	readme, kind := string(text), s.driver.Schema().Kind
	requireIn := func(described, name string) {
		if !strings.Contains(described, "`"+name+"`") {
			t.Errorf("neither README.md nor the reference that it links to names `%s`", name)
		}
	}

	settings := readme + linkedSection(t, readme, "device-settings.md", kind)
	for _, e := range s.own.Settings {
		requireIn(settings, e.Name)
	}
	entries := readme + linkedSection(t, readme, "kinds.md", kind)
	for _, e := range s.own.Variables {
		requireIn(entries, e.Name)
	}
	for _, e := range s.own.Functions {
		requireIn(entries, e.Name)
	}
}

// linkedSection returns a kind's section of a generated page, if its README links to it.
func linkedSection(t *testing.T, readme, file, kind string) string {
	t.Helper()
	link := regexp.MustCompile(`\]\(([\w./]+/` + regexp.QuoteMeta(file) + `)#` + regexp.QuoteMeta(kind) + `\)`).FindStringSubmatch(readme)
	if link == nil {
		return ""
	}
	page, err := os.ReadFile(link[1])
	if err != nil {
		t.Fatal(err)
	}

	_, section, _ := strings.Cut(string(page), "\n## "+kind+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	return section
}
