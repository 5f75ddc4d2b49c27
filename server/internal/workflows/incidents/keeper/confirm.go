package keeper

import (
	"context"

	"banyan/access"
	"banyan/internal/command"
	"banyan/model"
	"banyan/server/internal/core/router"
)

// execute sends a command, and passes its report on to the caller. If the caller has asked for
// confirmation, a device that does not follow the command is a failure, so that the step is not
// marked as done.
func (k *Keeper) execute(ctx context.Context, by access.Principal, q router.Request) error {
	q.Confirm = command.Confirms(ctx)
	done, err := k.Router.Execute(ctx, by, q)
	report := command.ReportOf(done.Command)
	command.From(ctx).Adopt(report)

	// The timeline gets no value, because its readers need not see the device.
	switch {
	case q.Confirm && report.Outcome == command.NotFollowed:
		return model.Errorf(model.KindConflict, "the command was sent, but the device has not followed it")
	case q.Confirm && report.Outcome == command.Unknown:
		return model.Errorf(model.KindUnknownFate, "the command was sent, but the device has not shown whether it followed")
	}
	return err
}
