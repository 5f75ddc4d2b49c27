package devicetest

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func (s *suite) isDescribed(t *testing.T) {
	text, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	generated := linkedSettings(t, string(text), s.driver.Kind())
	var names []string
	for _, e := range s.own.Settings {
		if !strings.Contains(generated, "`"+e.Name+"`") {
			names = append(names, e.Name)
		}
	}
	for _, e := range s.own.Variables {
		names = append(names, e.Name)
	}
	for _, e := range s.own.Functions {
		names = append(names, e.Name)
	}
	for _, name := range names {
		if !strings.Contains(string(text), "`"+name+"`") {
			t.Errorf("README.md does not name `%s`", name)
		}
	}
}

// linkedSettings returns a kind's section of the generated reference, if its README links to it.
func linkedSettings(t *testing.T, readme, kind string) string {
	t.Helper()
	link := regexp.MustCompile(`\]\(([\w./]+/device-settings\.md)#` + regexp.QuoteMeta(kind) + `\)`).FindStringSubmatch(readme)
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
