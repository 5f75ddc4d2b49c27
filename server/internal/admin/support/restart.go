package support

import (
	"context"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

var restartFunction = model.Function{
	Name: access.FunctionRestart, Right: model.RightAdminister,
	Description: "Checks the node's configuration file, and restarts the node. Nobody is notified if it is back within two minutes.",
	Results:     []model.Field{{Name: "epoch", Type: model.TypeString, Description: "The epoch that ends. The node is back when its variable epoch has another."}},
}

func (s *Service) restart(context.Context, access.Principal, controller.Arguments) ([]model.Argument, error) {
	switch {
	case s.Host.CheckRestart == nil:
		return nil, errNotServed
	case s.Upgrading():
		return nil, &model.Error{Kind: model.KindConflict, Detail: "the node is trying a new version", Remedy: "wait until `banyan fleet upgrade` shows the result"}
	}
	if err := s.Host.CheckRestart(); err != nil {
		return nil, &model.Error{
			Kind: model.KindConflict, Detail: "the node would not start again: " + err.Error(), Remedy: "correct that at the site; the node goes on running",
		}
	}

	s.Log.Info("restarting at a user's request")
	controller.Signal(s.restartDue)
	return []model.Argument{named("epoch", model.String(s.Store.Epoch().String()))}, nil
}

func (s *Service) awaitRestart(ctx context.Context) error {
	select {
	case <-ctx.Done():
	case <-s.restartDue:
		if backoff.Sleep(ctx, time.Second) { // leave time to send the response to the call
			s.AnnounceRestart()
			s.Host.Restart()
		}
		<-ctx.Done()
	}
	return nil
}
