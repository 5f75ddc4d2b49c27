package access

import (
	"context"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

// loginWithProvider has the user sign in with any browser, and paste the response that the console
// shows. That also works over SSH, and needs no second redirect URI at the provider.
func loginWithProvider(ctx context.Context, c *cli.Invocation, client *cli.Client, provider string) (*apiv1.LoginResponse, error) {
	service := apiv1connect.NewSsoServiceClient(client.HTTP, client.Target.URL)
	begun, err := beginSSO(ctx, c, client, service, provider)
	if err != nil {
		return nil, err
	}
	c.Note("Open this address in a browser and sign in:\n\n  %s\n", cli.Clean(begun.GetUrl()))
	response, err := newDialogue(c).ask("Paste what the browser shows afterwards")
	if err != nil {
		return nil, err
	}
	if _, query, isURL := strings.Cut(response, "?"); isURL {
		response, _, _ = strings.Cut(query, "#")
	}
	ctx, stop := c.RestartTimeout(ctx, client)
	defer stop()
	session, err := service.FinishSso(ctx, &apiv1.FinishSsoRequest{Flow: begun.GetFlow(), Response: response})
	if err != nil {
		return nil, client.Failure(ctx, "login", model.Address{}, err)
	}
	return session, nil
}

func beginSSO(ctx context.Context, c *cli.Invocation, client *cli.Client, service apiv1connect.SsoServiceClient, provider string) (*apiv1.BeginSsoResponse, error) {
	ctx, stop := c.RestartTimeout(ctx, client)
	defer stop()
	if provider == "" {
		offered, err := service.ListSsoProviders(ctx, &apiv1.ListSsoProvidersRequest{})
		if err != nil {
			return nil, client.Failure(ctx, "login", model.Address{}, err)
		}
		var names []string
		for _, p := range offered.GetProviders() {
			names = append(names, p.GetName())
		}
		switch len(names) {
		case 0:
			return nil, &model.Error{Kind: model.KindNotFound, Op: "login", Detail: "the node has no identity provider", Remedy: "log in with --name and a password"}
		case 1:
			provider = names[0]
		default:
			return nil, cli.UsageError{Text: "choose an identity provider with --provider: " + cli.Clean(strings.Join(names, ", ")), Command: "banyan login"}
		}
	}
	begun, err := service.BeginSso(ctx, &apiv1.BeginSsoRequest{Provider: provider, Terminal: true})
	if err != nil {
		return nil, client.Failure(ctx, "login", model.Address{}, err)
	}
	return begun, nil
}
