package linkadmin

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// The functions of /links that move a site below a region.
const (
	FunctionMoveSite    = "move_site"
	FunctionPreviewMove = "preview_move"
	FunctionCancelMove  = "cancel_move"
	FunctionMoves       = "moves"
)

// SiteMover runs those functions. A later module implements it, because a move also affects
// settings and history.
type SiteMover func(ctx context.Context, function string, given controller.Arguments, by access.Principal) ([]model.Argument, error)

var (
	movedPath   = model.Field{Name: "path", Type: model.TypeString, Description: "Where this node mounts the site."}
	movedTo     = model.Field{Name: "to", Type: model.TypeString, Description: "Its new path, below a region."}
	movedRights = model.Field{Name: "rights", Type: model.TypeBool, Optional: true, Description: "Whether the access rules and exports that name the old path are rewritten. By default they are."}
	moveReport  = model.Field{Name: "references", Type: model.TypeTable, Description: "The settings, rights and tags that the move concerns."}
)

var moveFunctions = []model.Function{
	{Name: FunctionPreviewMove, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Lists what moving a site below a region would do.",
		Parameters:  []model.Field{movedPath, movedTo, movedRights}, Results: []model.Field{moveReport}},
	{Name: FunctionMoveSite, Right: model.RightAdminister, Local: true,
		Description: "Has a region invite a site of this node. Once the site arrives through the region, settings and history follow, and its old link is removed. Repeating it replaces the invitation.",
		Parameters: []model.Field{
			movedPath, movedTo, movedRights,
			{Name: "force", Type: model.TypeBool, Optional: true, Description: "Finish even if less of the site arrives through the region, or settings stop covering it."},
			{Name: "expires", Type: model.TypeDuration, Optional: true, Description: "How long the invitation is valid, by default 24h."},
			{Name: "addresses", Type: model.TypeString, Optional: true, Description: "Addresses at which the site can reach the region, separated by commas. By default the region's own."},
		},
		Results: []model.Field{
			moveReport,
			{Name: "token", Type: model.TypeString, Secret: true, Optional: true, Description: "For join at the site, unless that has joined already. It is shown once."},
			{Name: "expires", Type: model.TypeTime, Optional: true, Description: "When the token expires."},
			{Name: "replaces", Type: model.TypeString, Optional: true, Description: "The value for that parameter of join."},
		}},
	{Name: FunctionCancelMove, Right: model.RightAdminister, Local: true,
		Description: "Cancels the move of a site that still has its old link, and withdraws the invitation.",
		Parameters:  []model.Field{movedPath},
		Results:     []model.Field{{Name: "left", Type: model.TypeString, Description: "What could not be undone from this node; empty if nothing."}}},
	{Name: FunctionMoves, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Lists the unfinished moves of sites below regions.",
		Results:     []model.Field{{Name: "moves", Type: model.TypeTable, Description: "Each with its two paths, its state (waiting, blocked or finishing) and what it waits for."}}},
}
