package enrolment

import (
	"context"
	"strings"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

// confirmTimeout is short, since a repeated join also succeeds if the inviter is unreachable.
const confirmTimeout = 5 * time.Second

// confirmJoin redeems a link's invitation again if the inviter is refusing the link. A rejected
// probe then waits for approval again, or learns why it cannot. For a link that has worked before,
// a repeated join succeeds in any state, which scripts rely on.
func (l *Enrolment) confirmJoin(ctx context.Context, link *tree.Context, token pki.Token, request *linkv1.RedeemRequest) error {
	name := link.Path.Base()
	status, _ := l.Hub.Status(name)
	waits := strings.Contains(status.Detail, pki.AwaitsApproval) // it may have been rejected since it last dialled
	isTurnedAway := waits || status.State == peering.StateRefused
	hasWorked := link.SettingNamed(links.SettingPeerEpoch).Text() != ""
	mayBeRejected := links.RoleOf(link) == pki.RoleProvider && isTurnedAway && !hasWorked
	if !mayBeRejected || link.SettingNamed(links.SettingRevoked).Bool() {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	_, _, _, err := l.Hub.Join(ctx, token, l.ProxyOf(ctx, link), request)
	switch kind := model.KindOf(err); {
	case kind == model.KindExhausted:
		return err
	case kind != model.KindDenied && kind != model.KindUnauthenticated:
		return nil // the inviter has the link, or is unreachable
	}
	return &model.Error{
		Kind: model.KindDenied, Node: l.Self.Name,
		Detail: link.SettingNamed(links.SettingPeerName).Text() + " refuses the link " + name + ", and its invitation too (" + err.Error() + ")",
		Remedy: "if this node was rejected or removed there, run `banyan links revoke " + name + "` here, and join with a new invitation",
	}
}
