package server

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/runas"
)

const settingsIntroduction = "The settings in bold are those that [forms](console.md#forms) show first. Changing a setting needs the right\n" +
	"`configure`, unless its row names another. `banyan kinds KIND` prints the same list.\n" +
	"The variables and functions of each kind are in [Kinds](kinds.md).\n"

const settingsColumns = "Setting | Values | Default | Meaning"

func deviceSettingsPage(n *Node) string {
	var page strings.Builder
	shared := sharedRows(n, settingRows)
	families := shareRows(deviceSettingFamilies, deviceKinds(n), settingRows, shared)
	page.WriteString("# Settings of devices\n\n" + settingsIntroduction)
	page.WriteString("\n## All devices\n\nEvery device has these settings. A kind lists one of them again only if its row differs.\n")
	page.WriteString(markdownTable(settingsColumns, shared))

	for _, s := range deviceKinds(n) {
		fmt.Fprintf(&page, "\n## %s\n\n%s", s.Kind, kindSentence(s))
		page.WriteString(" It also has the settings of [all devices](#all-devices).\n")
		page.WriteString(linkedTable(s.Kind, "setting", settingsColumns, withoutRows(settingRows(s), shared), families))
	}
	return page.String() + sharedSettings(families)
}

func otherSettingsPage(n *Node) string {
	var page strings.Builder
	families := shareRows(otherSettingFamilies, declaredKinds(n), settingRows, nil)
	page.WriteString("# Settings of other kinds\n\n" + settingsIntroduction)
	for _, s := range declaredKinds(n) {
		rows := settingRows(s)
		if n.kinds.IsDevice(s.Kind) || len(rows) == 0 {
			continue
		}

		fmt.Fprintf(&page, "\n## %s\n\n%s", s.Kind, kindSentence(s))
		if folder := n.kinds[s.Kind].Folder; !folder.IsRoot() {
			fmt.Fprintf(&page, " Its folder is `%s`.", folder)
		}
		page.WriteString("\n" + linkedTable(s.Kind, "setting", settingsColumns, rows, families))
	}
	return page.String() + sharedSettings(families)
}

func sharedSettings(families []family) string {
	var sections strings.Builder
	for _, f := range families {
		sections.WriteString(f.introduction() + markdownTable(settingsColumns, f.rows))
	}
	return sections.String()
}

func settingRows(s *model.Schema) (rows []string) {
	for i := range s.Settings {
		if row := settingRow(s, &s.Settings[i]); row != "" {
			rows = append(rows, row)
		}
	}
	return rows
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
	return markdownRow(name, valuesInWords(s, c), defaultInWords(s.Default), meaning)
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
	return "`" + strings.ReplaceAll(text, "|", `\|`) + "`" // even in code, a bare | ends the cell
}
