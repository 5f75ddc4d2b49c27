package profiles

import (
	"banyan/internal/text/yamlfile"

	"go.yaml.in/yaml/v4"
)

// heldYAML tracks the entries through which a profile's Source values keep its parsed YAML alive.
// For the shipped profiles that is 10 MiB, which is not needed once the drivers have checked them.
type heldYAML struct{ lists [][]yamlfile.Entry }

// released is the empty node that replaces the nodes of a released entry.
var released yaml.Node

func (h *heldYAML) add(lists ...[]yamlfile.Entry) {
	if h != nil {
		h.lists = append(h.lists, lists...)
	}
}

// release drops the YAML nodes, and keeps only the names of the entries.
func (h *heldYAML) release() {
	for _, list := range h.lists {
		for i := range list {
			list[i].Key, list[i].Value = &released, &released
		}
	}
	h.lists = nil
}
