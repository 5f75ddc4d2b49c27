package tenants

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/federation/enrolment"
	"banyan/tree"
)

const (
	kindInvitation    = "tenant-invitation"
	folderInvitations = "invitations"
)

var invitationSchema = model.Schema{
	Kind: kindInvitation, Description: "A reusable invitation for a tenant's probes. Removing it revokes its token.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "its token admits no more probes",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: notUndone,
	},
	Variables: []model.Variable{
		{Name: "validity", Type: model.TypeString, Description: "open, used, expired or revoked; unissued until invite is called."},
		{Name: "used", Type: model.TypeInt64, Description: "How many probes have joined with it."},
		{Name: "uses", Type: model.TypeInt64, Description: "How many may."},
		{Name: "expires", Type: model.TypeTime, Description: "When its token expires."},
	},
	Functions: []model.Function{{
		Name: functionInvite, Right: model.RightAdminister, Idempotent: true,
		Description: "Creates the token. Repeated with the same terms, it returns the same one.",
		Parameters:  slices.Concat(enrolment.ReusableTerms, enrolment.AskParameters),
		Results:     enrolment.ReusableResults,
	}},
}

// invitationController lets a tenant's administrators make reusable invitations, without any right on /links.
type invitationController struct {
	controller.Passive
	*Service
}

// Check refuses an invitation outside its folder.
func (invitationController) Check(_ context.Context, p *controller.Proposal) error {
	_, inside := isolation.Above(p.Tree, p.Path)
	switch {
	case p.Op == controller.OpRemove:
		return nil
	case !inside:
		return &model.Error{Kind: model.KindInvalid, Detail: "this kind is for the probes of tenants", Remedy: "use banyan invite --uses"}
	case isolation.Relative(p.Tree, p.Path).Parent().String() != "/"+folderInvitations:
		return &model.Error{Kind: model.KindInvalid, Detail: "this is not the place of an invitation", Remedy: "use the tenant's folder " + folderInvitations}
	}
	return nil
}

// Call returns the invitation's token.
func (c invitationController) Call(ctx context.Context, at *tree.Context, _ string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	if err := c.mayChangeLinks(by); err != nil {
		return nil, err
	}
	defer controller.Signal(c.wakePublisher)
	return c.Enrolment.InviteManyInto(ctx, at, controller.ArgumentsOf(arguments), by.Chain.String())
}

// publishInvitations publishes the variables of a tenant's reusable invitations.
func (s *Service) publishInvitations(ctx context.Context, tenant model.Path) {
	folder, _ := tenant.Child(folderInvitations) // three short segments always fit
	for _, c := range controller.DirectlyBelow(s.Tree, folder) {
		if c.Schema.Kind != kindInvitation {
			continue
		}
		switch state, used, uses, until, err := s.Enrolment.UseOf(ctx, &c); {
		case err != nil: // each join reports it
		case state == "":
			s.Enrolment.PublishValues(&c, map[string]model.Value{"validity": model.String("unissued")})
		default:
			s.Enrolment.PublishValues(&c, map[string]model.Value{
				"validity": model.String(state), "used": model.Int64(used), "uses": model.Int64(uses), "expires": model.Instant(until),
			})
		}
	}
}
