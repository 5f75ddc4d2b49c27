package labelcheck

import "go.yaml.in/yaml/v4"

const maxProfileBytes = 1 << 20

// OfProfile returns the Source for the checks of a stored profile. It reads only their names,
// because the profile may belong to a node with other drivers, or of another release.
func OfProfile(text string) Source {
	var document yaml.Node
	if len(text) > maxProfileBytes || yaml.Unmarshal([]byte(text), &document) != nil || len(document.Content) == 0 {
		return OfChecks(nil, false)
	}

	var names []string
	entries := document.Content[0].Content
	for i := 0; i+1 < len(entries); i += 2 {
		if entries[i].Value != "checks" {
			continue
		}
		for j := 0; j < len(entries[i+1].Content); j += 2 {
			names = append(names, entries[i+1].Content[j].Value)
		}
	}
	return OfChecks(names, true)
}
