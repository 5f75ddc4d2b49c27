package hint

import (
	"strings"

	"banyan/model"
)

// codeFromWording recognises the denials of versions up to 0.2.0, which send no code.
func (h Denial) codeFromWording() (code model.ErrorCode, subject string) {
	says := func(words string) bool { return strings.Contains(h.Text, words) }
	switch {
	case says("nothing of that name is there"):
		return model.CodeNoEntry, ""
	case says(" only, not over a link"):
		return model.CodeLocalOnly, ""
	case says("no export selects it"):
		return model.CodeNoExport, ""
	case says(", export "):
		_, name, _ := strings.Cut(h.Text, ", export ")
		name, _, _ = strings.Cut(name, ":")
		return model.CodeExport, name
	case says("names no person"):
		return model.CodeNoUser, ""
	case strings.HasPrefix(h.Origin, "rule "):
		return model.CodeRule, ""
	case h.Origin != "" || says(" of token "):
		return model.CodeScope, ""
	case says(", no rule matches"):
		return model.CodeNoRule, ""
	case says(", rule "):
		return model.CodeRule, ""
	}
	return "", ""
}
