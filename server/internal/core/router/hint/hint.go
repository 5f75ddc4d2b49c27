// Package hint suggests how to get access that a node has denied. It does not decide on access.
package hint

import (
	"fmt"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// Denial is one node's refusal.
type Denial struct {
	Node, Origin, Text string
	Code               model.ErrorCode
	Subject            string
	Has, Need          model.Right
}

// For returns the hint for a user and an address.
func (h Denial) For(who string, address model.Address) string {
	switch h.Code {
	case model.CodeNoEntry:
		return "check the name: banyan get " + address.Path.String()
	case model.CodeLocalOnly:
		return "log in at " + h.Node + " and do it there"
	case model.CodeNoExport:
		return fmt.Sprintf("export it at %s: check paths, kinds and hide of this link's export; `banyan exports preview` shows the result", h.Node)
	case model.CodeExport:
		return fmt.Sprintf("raise the export's right at %s: banyan set /exports/%s:right %s", h.Node, h.Subject, h.Need)
	case access.CodeSupport:
		return access.SupportHint(h.Node, h.Subject)
	case access.CodeChannel:
		return access.ChannelHint(h.Node, h.Subject)
	case model.CodeNoUser:
		return "send the request as a logged-in user"
	case model.CodeScope:
		return "use a token whose scope allows it"
	case model.CodeNoRule:
		return fmt.Sprintf("give %s a rule for it at %s, or a role that has one: access is denied by default", who, h.Node)
	case model.CodeRule:
		if h.Origin != "" {
			return fmt.Sprintf("change %s at %s, or put one before it: it gives %s on this, and the first matching rule applies", h.Origin, h.Node, h.Has)
		}
		return fmt.Sprintf("change the rule at %s that is for %s: a context of kind "+controller.KindForeign+" below /users there", h.Node, who)
	}
	return "ask an administrator of " + h.Node
}
