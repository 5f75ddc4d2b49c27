package history

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/timeseries/history/remotewrite"
	"banyan/tree"
)

const kindRemoteWrite = "remote-write"

var remoteWriteSchema = func() model.Schema {
	settings := append([]model.Setting{
		{Name: "url", Means: model.HoldsAddress, Description: "Where to send, like http://metrics.example:8428/api/v1/write."},
		{Name: "token", Secret: true, Description: "A bearer token."},
		{Name: "username", Means: model.HoldsAddress, Description: "For HTTP basic authentication, without a token."},
		{Name: "password", Secret: true, Description: "For HTTP basic authentication."},
		{Name: "tenant", Means: model.HoldsAddress, Description: "Sent as X-Scope-OrgID, for Mimir and Cortex."},
		{Name: "ca", Means: model.HoldsAddress, Description: "CA certificates in PEM to trust instead of the system's."},
	}, jobSettings(time.Hour)...)
	for i := range settings {
		settings[i].Type = cmp.Or(settings[i].Type, model.TypeString)
		settings[i].Right = model.RightAdminister
	}
	return model.Schema{
		Kind: kindRemoteWrite, Settings: slices.Concat(settings, runas.Settings), Variables: slices.Concat(jobVariables, senderVariables),
		Description: "Sends the recorded numbers of own and mounted variables to a store that accepts Prometheus remote write.",
		Traits: model.Traits{
			Status: model.ByServiceState, Sends: model.SendsData, Stops: "history is no longer sent by it",
			Tenants: model.Refused, Displays: model.ShowsState, Undo: model.Allowed, Watches: true, Addressed: true,
		},
		Form: remoteWriteForm,
	}
}()

var senderVariables = []model.Variable{
	{Name: "expired", Type: model.TypeInt64, Description: "Stretches of samples that their owner deleted before they could be sent."},
	{Name: "last_loss_time", Type: model.TypeTime, Description: "When samples were last rejected or found expired, or a deletion could not be passed on."},
}

func clientOf(setting func(string) model.Value) (*remotewrite.Client, error) {
	return remotewrite.New(remotewrite.Config{
		URL: setting("url").Text(), CA: setting("ca").Text(), Tenant: setting("tenant").Text(),
		Token: setting("token").Text(), Username: setting("username").Text(), Password: setting("password").Text(),
	})
}

type remoteWriteController struct {
	controller.Passive
	env *controller.Env
}

// Check requires the right to view everything, because the node reads for a remote-write without
// checking rights.
func (c remoteWriteController) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if p.Rights.CanGrant(p.By, []access.Rule{{Pattern: model.Everything, Right: model.RightView}}) != nil {
		return model.Errorf(model.KindDenied, "a %s can send any variable of this node, so it needs the right to view all of them", kindRemoteWrite)
	}
	_, badOption := jobOptionsOf(p.After)
	_, badClient := clientOf(p.After)
	if err := cmp.Or(checkPlace(p), runas.RefuseGiven(p), badOption, badClient); err != nil {
		return err
	}
	return runas.SignDestination(p, c.env)
}

// clientFor makes the client of a remote-write, with its secrets.
func (h *History) clientFor(ctx context.Context, c *tree.Context) (*remotewrite.Client, error) {
	var secretErr error
	client, err := clientOf(func(name string) model.Value {
		if !c.Schema.Settings[c.Schema.SettingIndex(name)].Secret {
			return c.SettingNamed(name)
		}
		secret, err := h.cfg.Store.Secret(ctx, c.ID, name)
		secretErr = cmp.Or(secretErr, err)
		return secret
	})
	return client, cmp.Or(secretErr, err)
}
