package topologies

import (
	"context"
	"net"
	"net/http"
	"sync"

	"banyan/model"
	"banyan/server"
)

var (
	demoPager = model.MustPath("/channels/pager")
	demoRoute = model.MustPath("/routes/on-call")
)

// setUpOnCall puts the users of hq on call. Their pager is a local server that accepts every
// message, so that alerts show who was notified, and nothing leaves the machine.
func setUpOnCall(ctx context.Context, n *Network) (stop func(), err error) {
	client, err := n.Client(ctx, "hq", server.AdminName)
	if err != nil {
		return nil, err
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		client.Close()
		return nil, err
	}

	pager := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), ReadHeaderTimeout: requestTimeout}
	var running sync.WaitGroup
	running.Go(func() { _ = pager.Serve(listener) }) // ends with Close
	stop = func() {
		// If the network's directory is reused, it must not page a closed port. The error is ignored,
		// because the node may have stopped already.
		_ = client.remove(context.WithoutCancel(ctx), demoRoute)
		client.Close()
		_ = pager.Close()
		running.Wait()
	}
	if err := addRota(ctx, client, model.String("http://"+listener.Addr().String())); err != nil {
		stop()
		return nil, err
	}
	return stop, nil
}

func addRota(ctx context.Context, client *Client, pagerURL model.Value) error {
	for _, user := range []string{"alice", server.AdminName} {
		if err := client.set(ctx, model.MustPath("/users/"+user), "ntfy", model.String(user)); err != nil {
			return err
		}
	}

	const rota = "/rotas/control-room"
	for _, c := range []demoContext{
		{demoPager, "webhook", "Simulated pager", map[string]model.Value{"url": pagerURL, "preset": model.String("ntfy"), "personal": model.Bool(true)}},
		{model.MustPath(rota), "rota", "Control room", map[string]model.Value{"users": model.String("alice," + server.AdminName)}},
		{demoRoute, "route", "Whoever is on call", map[string]model.Value{"channel": model.String(rota)}},
	} {
		if err := client.create(ctx, c.path, c.kind, c.label, c.settings); err != nil && model.KindOf(err) != model.KindExists {
			return err
		}
	}
	return client.set(ctx, demoPager, "url", pagerURL) // an earlier run in this directory had another port
}
