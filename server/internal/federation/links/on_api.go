package links

import (
	"context"
	"net"

	"banyan/internal/net/connlimit"
	"banyan/model"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
)

// SettingAcceptOnAPI of /links lets other nodes link at the HTTPS address of the API.
const SettingAcceptOnAPI = "accept_on_api"

var acceptOnAPISetting = model.Option(SettingAcceptOnAPI, model.Plain, model.Bool(true),
	"Also accept links at the HTTPS address of the API and the console, directly or as a WebSocket. Turning it off ends no connection that is open.").AtItsNode()

// AcceptsOnAPI reports whether links may arrive at the API's listener.
func (l *Links) AcceptsOnAPI() bool {
	if l.Config.Options.Listeners.OnePort() {
		return true
	}
	c, exists := l.Tree.Lookup(controller.LinksPath)
	return exists && c.SettingNamed(SettingAcceptOnAPI).Bool()
}

// FunctionListening of /links reports the result of AcceptsOnAPI, which clients cannot derive from
// the setting alone.
const FunctionListening = "listening"

// ListeningFunction declares it.
var ListeningFunction = model.Function{
	Name: FunctionListening, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Shows where this node accepts links.",
	Results: []model.Field{
		{Name: "addresses", Type: model.TypeString, Description: "The addresses that an invitation has by default."},
		{Name: "on_api", Type: model.TypeBool, Description: "Whether it accepts links at its HTTPS address: accept_on_api is on, or the API and links share a port."},
	},
}

// Listening implements /links:listening.
func (l *Links) Listening() []model.Argument {
	return []model.Argument{{Name: "addresses", Value: model.String(l.ReachedAt())}, {Name: "on_api", Value: model.Bool(l.AcceptsOnAPI())}}
}

// AcceptFromAPI handles a connection that is tunnelled through outer like one at the links
// listener: it gets that listener's limits, and the same authentication.
func (l *Links) AcceptFromAPI(ctx context.Context, conn net.Conn, outer *connlimit.Conn, transport string) {
	l.Hub.Accept(ctx, l.Config.Doors[config.DoorLinks].Adopt(conn, outer), transport)
}
