package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"
)

// Sites is the part of the node's handlers that retires sites and hands devices over.
type Sites interface {
	Retire(context.Context, *apiv1.RetireRequest) (*apiv1.RetireResponse, error)
	HandOver(context.Context, *apiv1.HandOverRequest) (*apiv1.HandOverResponse, error)
}

// Retirement is a site to remove.
type Retirement struct {
	_             struct{} `additionalProperties:"false"`
	Path          string   `json:"path" maxLength:"1024" example:"/sites/berlin" doc:"Where the site is mounted."`
	DeleteHistory bool     `json:"delete_history,omitempty" doc:"Also delete this node's copy of its history."`
	DryRun        bool     `json:"dry_run,omitempty" doc:"List what would go and what would stay, but change nothing."`
}

// Retired is the result of a retirement.
type Retired struct {
	Items []RetiredItem `json:"items" nullable:"false" doc:"What belongs to the site, or names it."`
}

// RetiredItem is something that belongs to a site or refers to it.
type RetiredItem struct {
	Outcome string `json:"outcome" example:"removed" doc:"removed, cancelled, kept or left."`
	What    string `json:"what" example:"link" doc:"link, mount, export, probe, contexts, backups, requests, history, events or setting."`
	Path    string `json:"path" example:"/links/berlin" doc:"Its path; for a setting, PATH:NAME."`
	Detail  string `json:"detail,omitempty" doc:"How much there is, or why it stays."`
}

// RetiredOf converts the result of a retirement.
func RetiredOf(done *apiv1.RetireResponse) Retired {
	out := Retired{Items: []RetiredItem{}}
	for _, item := range done.GetItems() {
		out.Items = append(out.Items, RetiredItem{item.GetOutcome(), item.GetWhat(), item.GetPath(), item.GetDetail()})
	}
	return out
}

// Handover is a device and its path at another node.
type Handover struct {
	_         struct{}          `additionalProperties:"false"`
	Path      string            `json:"path" maxLength:"1024" example:"/sites/berlin/devices/boiler" doc:"The path of the device."`
	To        string            `json:"to" maxLength:"1024" example:"/sites/hamburg/devices/boiler" doc:"Its full new path, at another node."`
	Secrets   map[string]string `json:"secrets,omitempty" doc:"The values of its secret settings, by name. Those that are left out stay unset."`
	NoSecrets bool              `json:"no_secrets,omitempty" doc:"Confirms that a device which may have secrets has none."`
	Rights    *bool             `json:"rights,omitempty" doc:"Whether the access rules and exports that name the old path are rewritten. By default they are."`
	DryRun    bool              `json:"dry_run,omitempty" doc:"Check it and list what it would do, but change nothing. It needs no secrets."`
}

// HandedOver is the result of a handover.
type HandedOver struct {
	References []MoveReference `json:"references,omitempty" nullable:"false" doc:"As for a move, with the further outcomes carried and queued."`
	Secrets    []string        `json:"secrets,omitempty" nullable:"false" doc:"The names of the secret settings that the device may have."`
}

// HandedOverOf converts the result of a handover.
func HandedOverOf(done *apiv1.HandOverResponse) HandedOver {
	return HandedOver{MoveReferencesOf(done.GetReferences()), done.GetSecrets()}
}

type (
	retirementRequest struct{ Body Retirement }
	retiredAnswer     struct{ Body Retired }
	handoverRequest   struct{ Body Handover }
	handedOverAnswer  struct{ Body HandedOver }
)

func (h *Handler) addSites() {
	register(h, operation{
		id: "retireSite", tag: "contexts", method: http.MethodPost, path: "/retirements", summary: "Retire a site",
		description: "Removes a site that this node mounts, with its link, its stored backups and its queued requests. It needs the right administer on the site, its links and its mounts.",
		problems:    changeProblems(tooLarge, wrongType),
	}, func(ctx context.Context, in *retirementRequest) (*retiredAnswer, error) {
		r := &in.Body
		done, err := h.cfg.Sites.Retire(ctx, &apiv1.RetireRequest{Path: rooted(r.Path), DeleteHistory: r.DeleteHistory, DryRun: r.DryRun})
		if err != nil {
			return nil, err
		}
		return &retiredAnswer{RetiredOf(done)}, nil
	})

	register(h, operation{
		id: "handOverDevice", tag: "contexts", method: http.MethodPost, path: "/handovers", summary: "Hand a device over to another node",
		description: "Creates the device at the new path and removes the old one. Its history stays readable at the new path. It needs the right configure at both paths.",
		problems:    changeProblems(tooLarge, wrongType),
	}, func(ctx context.Context, in *handoverRequest) (*handedOverAnswer, error) {
		d := &in.Body
		done, err := h.cfg.Sites.HandOver(ctx, &apiv1.HandOverRequest{
			Path: rooted(d.Path), To: rooted(d.To), Secrets: d.Secrets, NoSecrets: d.NoSecrets, LeaveRights: isFalse(d.Rights), DryRun: d.DryRun,
		})
		if err != nil {
			return nil, err
		}
		return &handedOverAnswer{HandedOverOf(done)}, nil
	})
}
