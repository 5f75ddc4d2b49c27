package fleet

import (
	"strings"

	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

// retryApproved ends the backoff of the assignments that failed at an approved probe, since their
// secrets were withheld until the approval.
func (f *Fleet) retryApproved(link *tree.Context) {
	if links.ApprovalOf(link) != links.ApprovalGiven {
		return
	}
	peer := link.SettingNamed(links.SettingPeer).Text()

	f.mu.Lock()
	defer f.mu.Unlock()
	for id, outcomes := range f.reports {
		for _, o := range outcomes {
			if strings.Contains(o.detail, links.SecretWithheld) && o.site.Node.String() == peer {
				f.forced[target{id, o.site.Node}] = true
				controller.Signal(f.wake)
			}
		}
	}
}
