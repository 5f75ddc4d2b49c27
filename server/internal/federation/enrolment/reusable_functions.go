package enrolment

import (
	"slices"

	"banyan/model"
)

// The functions of /links for reusable invitations and their probes.
const (
	FunctionInviteMany = "invite_many"
	FunctionProbes     = "probes"
	FunctionApprove    = "approve"
	FunctionReject     = "reject"
	FunctionTagSite    = "tag_site"
)

var (
	selectionFields = []model.Field{
		{Name: "probes", Type: model.TypeString, Optional: true, Description: "Link names or full node IDs, separated by commas."},
		{Name: "all", Type: model.TypeBool, Optional: true, Description: "Instead of probes: all that are waiting."},
		{Name: "invitation", Type: model.TypeString, Optional: true, Description: "With all: only the probes of this invitation."},
	}
	changedFields = []model.Field{{Name: "changed", Type: model.TypeString, Description: "The links that this call changed, separated by commas."}}
)

// ReusableTerms are the parameters that every reusable invitation has.
var ReusableTerms = []model.Field{
	{Name: "uses", Type: model.TypeInt64, Description: "How many probes may join, up to 10,000."},
	{Name: "expires", Type: model.TypeDuration, Optional: true, Description: "How long the invitation is valid: by default 15m, at most 17520h."},
	{Name: "auto_approve", Type: model.TypeBool, Optional: true, Description: "Mounts probes at once. They get no secrets until a person approves them."},
	{Name: "max_waiting", Type: model.TypeInt64, Optional: true, Description: "How many of its probes may wait for approval: by default 100, at most 1,000."},
	{Name: "tags", Type: model.TypeString, Optional: true, Description: "Tags for its sites, one KEY=VALUE per line."},
	{Name: "addresses", Type: model.TypeString, Optional: true, Description: "Addresses at which the probes can reach this node, as host:port or https://host, separated by commas. By default its own."},
}

// ReusableResults are the results of creating one.
var ReusableResults = []model.Field{
	{Name: "token", Type: model.TypeString, Secret: true, Description: "To be given to every probe."},
	{Name: "expires", Type: model.TypeTime, Description: "When the token expires."},
	{Name: "state", Type: model.TypeString, Description: "open, used or expired."},
	{Name: "created", Type: model.TypeBool, Description: "False if the invitation existed already."},
}

// ReusableFunctions declares those functions. All are local, so that a consumer can neither invite
// probes in bulk nor approve one.
var ReusableFunctions = []model.Function{
	{Name: FunctionInviteMany, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Creates a reusable invitation for probes that connect to this node. Repeated with the same terms, it returns the same token.",
		Parameters: slices.Concat([]model.Field{
			{Name: "name", Type: model.TypeString, Description: "The invitation's name."},
			{Name: "mount", Type: model.TypeString, Description: "Where to mount the probes: a folder followed by {name}, like /sites/{name}."},
		}, ReusableTerms, AskParameters),
		Results: ReusableResults},
	{Name: FunctionProbes, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Lists the probes that joined with reusable invitations and that no person has approved.",
		Results: []model.Field{
			{Name: "probes", Type: model.TypeTable, Description: "The first 1,000, waiting ones first, each with its link, state, invitation, mount point, address and ID."},
			{Name: "more", Type: model.TypeInt64, Description: "How many are not listed."},
			{Name: "waiting", Type: model.TypeInt64, Description: "How many are waiting, listed or not."},
		}},
	{Name: FunctionApprove, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Approves probes: mounts those that are waiting, and lets secrets be sent to them.", Parameters: selectionFields, Results: changedFields},
	{Name: FunctionReject, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Removes the links of waiting probes.", Parameters: selectionFields, Results: changedFields},
	{Name: FunctionTagSite, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Changes the tags that this node gives a site that it mounts.",
		Parameters: []model.Field{
			{Name: "site", Type: model.TypeString, Description: "The mount point."},
			{Name: "tags", Type: model.TypeString, Description: "One KEY=VALUE per line. An empty value removes a tag; other tags stay."},
		}},
}
