package server

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/core/runas"
)

var writeReference = flag.Bool("write-reference", false, "replace the generated pages of the manual")

// TestGeneratedReference checks that the manual's generated pages match the declarations.
func TestGeneratedReference(t *testing.T) {
	t.Parallel()
	n := makeNode(t, "hq").Node
	for name, text := range map[string]string{
		"device-settings.md": settingsPage(n, "Settings of devices", true),
		"settings.md":        settingsPage(n, "Settings of other kinds", false),
	} {
		file := "../docs/reference/" + name
		text = "<!-- Generated from the declarations by `make gen`. Do not edit. -->\n\n" + text
		if *writeReference {
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if committed, err := os.ReadFile(file); err != nil || string(committed) != text {
			t.Errorf("%s is stale: run 'make gen'", file)
		}
	}
}

var markdownText = strings.NewReplacer(`\`, `\\`, "|", `\|`, "*", `\*`, "<", `\<`, "[", `\[`, "__", `\_\_`)

func settingsPage(n *Node, title string, ofDevices bool) string {
	var page strings.Builder
	fmt.Fprintf(&page, "# %s\n\nThe settings in bold are those that [forms](forms.md) show first. Changing a setting needs the right\n", title)
	page.WriteString("`configure`, unless its row names another. `banyan kinds KIND` prints the same list.\n")
	for _, s := range declaredKinds(n) {
		if n.devices.IsDevice(s.Kind) != ofDevices || len(s.Settings) == 0 {
			continue
		}

		fmt.Fprintf(&page, "\n## %s\n\n%s", s.Kind, markdownText.Replace(s.Description))
		if folder := n.kinds[s.Kind].Folder; !folder.IsRoot() && !ofDevices {
			fmt.Fprintf(&page, " Its folder is `%s`.", folder)
		}
		page.WriteString("\n\n| Setting | Values | Default | Meaning |\n| --- | --- | --- | --- |\n")
		for i := range s.Settings {
			page.WriteString(settingRow(s, &s.Settings[i]))
		}
	}
	return page.String()
}

func settingRow(of *model.Schema, s *model.Setting) string {
	c := &model.Control{}
	if i := of.Form.Index(s.Name); i >= 0 {
		c = &of.Form[i]
	}
	if c.Internal || slices.ContainsFunc(runas.Settings, func(a model.Setting) bool { return a.Name == s.Name }) {
		return ""
	}

	name, meaning := "`"+s.Name+"`", markdownText.Replace(s.Description)
	if c.Basic {
		name = "**" + name + "**"
	}
	if s.Right != model.RightConfigure {
		meaning += " It needs `" + s.Right.String() + "`."
	}
	if s.Local {
		meaning += " It cannot be set over a link."
	}
	return fmt.Sprintf("| %s | %s | %s | %s |\n", name, valuesInWords(s, c), defaultInWords(s.Default), meaning)
}

func valuesInWords(s *model.Setting, c *model.Control) string {
	words := s.Type.String()
	switch {
	case s.Secret:
		words = "secret"
	case c.Max != "":
		words = c.Min + " to " + c.Max
	case len(c.Choices) > 0 && !c.Open:
		words = "`" + strings.Join(c.Choices, "`, `") + "`"
	case c.Syntax != "":
		words = string(c.Syntax)
	case len(c.Kinds) > 0:
		words = "path of " + strings.Join(c.Kinds, ", ")
	}
	if unit := cmp.Or(s.Unit, c.Unit); unit != "" {
		words += " (" + unit + ")"
	}
	return words
}

func defaultInWords(v model.Value) string {
	text := v.String()
	if v.IsNone() || v.Type() == model.TypeTable || text == "" {
		return ""
	}
	if v.Type() == model.TypeDuration {
		text = strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(text)
	}
	return "`" + text + "`"
}
