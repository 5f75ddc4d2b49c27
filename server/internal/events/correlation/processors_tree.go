package correlation

import (
	"cmp"
	"net"
	"net/url"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// addressTable returns a lookup table from host to context, for the contexts that patterns match. A
// host shared by several contexts is omitted.
func addressTable(in controller.View, patterns string) (*model.Table, error) {
	table := &model.Table{Columns: []model.Column{{Name: "address", Type: model.TypeString}, {Name: "context", Type: model.TypeRef}, {Name: "label", Type: model.TypeString}}}
	rows := map[string][]model.Value{}
	parsed, err := controller.ParsePatterns("contexts", patterns)
	if err != nil {
		return nil, err
	}
	for _, pattern := range parsed {
		in.Walk(pattern.Prefix(), pattern.MayMatchBelow, func(c *tree.Context) bool {
			host := hostOf(cmp.Or(c.SettingNamed("address").Text(), c.SettingNamed("host").Text(), c.SettingNamed("url").Text()))
			if host == "" || !pattern.Matches(c.Path) {
				return true
			}
			row := []model.Value{model.String(host), model.Ref(model.Address{Path: c.Path}), {}}
			if c.Label != "" {
				row[2] = model.String(c.Label)
			}
			if other, exists := rows[host]; exists && (other == nil || other[1] != row[1]) {
				row = nil
			}
			rows[host] = row
			return true
		})
	}
	for _, row := range rows {
		if row != nil {
			table.Rows = append(table.Rows, row)
		}
	}
	slices.SortFunc(table.Rows, func(a, b []model.Value) int { return strings.Compare(a[0].Text(), b[0].Text()) })
	return table, nil
}

// hostOf returns the host of a URL, or of an address with or without a port.
func hostOf(address string) string {
	if strings.Contains(address, "://") {
		if parsed, err := url.Parse(address); err == nil {
			return parsed.Hostname()
		}
	}
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return strings.Trim(address, "[]")
}
