package wire

import "slices"

// AsVariable returns the key as release 0.2.0 has it: the name is that of a variable, which has no
// colons, and a label with a reserved name has the prefix exported_.
func (k Key) AsVariable() Key {
	name, all := k.Split()
	var labels []Label
	for label, value := range all {
		if !slices.Contains(reserved, label) {
			labels = append(labels, Label{label, value})
		} else if all["exported_"+label] == "" {
			labels = append(labels, Label{"exported_" + label, value})
		}
	}
	return join(asciiName(name), labels, len(k))
}
