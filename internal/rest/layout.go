package rest

import "encoding/json"

// Layout says what a device's page shows first. It comes from the device's profiles.
type Layout struct {
	Tiles  []string          `json:"tiles,omitempty" nullable:"false" doc:"The variables that get a tile, after the health variables."`
	Groups []LayoutSection   `json:"groups,omitempty" nullable:"false" doc:"Groups of variables, named by their titles."`
	Tables []LayoutSection   `json:"tables,omitempty" nullable:"false" doc:"Folders below the device whose rows are shown, each with its columns."`
	Titles map[string]string `json:"titles,omitempty" doc:"Display names, by variable or by TABLE.COLUMN."`
}

// LayoutSection is a group of variables, or a table.
type LayoutSection struct {
	Name   string   `json:"name" doc:"The title of a group, or the path segment of a table."`
	Values []string `json:"values,omitempty" nullable:"false" doc:"Names of variables. The device may lack some of them."`
}

// layoutOf returns nil for a layout that this version cannot read, so that clients use their default.
func layoutOf(encoded string) *Layout {
	var l Layout
	if encoded == "" || json.Unmarshal([]byte(encoded), &l) != nil {
		return nil
	}
	return &l
}
