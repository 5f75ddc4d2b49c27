package history

import (
	"context"

	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
)

// oldFormat returns archive.Config.OldFormat. Upgrading the format cannot be undone, so a member of a
// cluster waits until the cluster has stored a version that allows it.
func oldFormat(env *controller.Env, isMember bool) func(context.Context) bool {
	return func(ctx context.Context) bool {
		if isMember {
			return env.Store != nil && !releases.ClusterRuns(ctx, env.Store, releases.Format6)
		}
		return !env.Releases.AllRun(releases.Format6)
	}
}
