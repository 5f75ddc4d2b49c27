package system

import (
	"banyan/model"
	"banyan/pki"
)

var certificateVariable = model.Variable{
	Name: "certificate_not_after", Type: model.TypeTime,
	Description: "When the node's root CA expires, or the API certificate loaded from files if that expires earlier.",
}

// certificateExpiry returns the value of certificateVariable. It ignores the leaf certificates that the
// node signs: they are short-lived and are renewed automatically.
func (n *System) certificateExpiry() model.Value {
	expiry := n.Authority.Root().NotAfter
	if certifier := n.API.Certifier.Load(); certifier != nil {
		if files, fromFiles := (*certifier).(*pki.Files); fromFiles {
			if c, err := files.GetCertificate(nil); err == nil && c.Leaf != nil && c.Leaf.NotAfter.Before(expiry) {
				expiry = c.Leaf.NotAfter
			}
		}
	}
	return model.Instant(model.TimeOf(expiry))
}
