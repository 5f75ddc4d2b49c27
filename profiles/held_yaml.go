package profiles

import (
	"banyan/yamlfile"

	"go.yaml.in/yaml/v4"
)

// heldYAML lists the entries through which the sources of a profile retain its parsed YAML. For the
// shipped profiles that is 10 MiB, which nothing reads once the drivers have checked them.
type heldYAML struct{ lists [][]yamlfile.Entry }

// released replaces the nodes of an entry.
var released yaml.Node

func (h *heldYAML) add(lists ...[]yamlfile.Entry) {
	if h != nil {
		h.lists = append(h.lists, lists...)
	}
}

// release leaves only the names of the entries.
func (h *heldYAML) release() {
	for _, list := range h.lists {
		for i := range list {
			list[i].Key, list[i].Value = &released, &released
		}
	}
	h.lists = nil
}
