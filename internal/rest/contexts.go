package rest

import (
	"context"
	"net/http"
	"strings"

	"banyan/proto/apiv1"
)

// PathParameter is the URL parameter that names a context.
type PathParameter struct {
	Path string `path:"path" maxLength:"1025" example:"/devices/local" doc:"The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."`
}

func (p *PathParameter) path() string { return rooted(p.Path) }

// etag formats a revision as an ETag.
func etag(revision string) string {
	if revision == "" {
		return ""
	}
	return `"` + revision + `"`
}

// base returns the last segment of a path.
func base(path string) string { return path[strings.LastIndexByte(path, '/')+1:] }

type contextAnswer struct {
	ETag string `header:"ETag" example:"\"7-0123456789abcdef@42\"" doc:"The revision of the settings, kind and label. It does not change with the values of variables."`
	Body Context
}

type childrenQuery struct {
	PathParameter
	After string `query:"after" maxLength:"255" example:"local" doc:"The field next of the previous page."`
	Limit int32  `query:"limit" minimum:"1" maximum:"1000" default:"200" doc:"The maximum number of children."`
}

type childrenAnswer struct{ Body Children }

// addContexts adds the operations on contexts.
func (h *Handler) addContexts() {
	register(h, operation{
		id: "getContext", tag: "contexts", method: http.MethodGet, path: "/contexts/{path}", summary: "Read a context",
		description: "Returns the settings, variables and functions that the caller may see, with their declarations.",
		problems:    []problemCase{badRequest, notFound},
	}, func(ctx context.Context, in *PathParameter) (*contextAnswer, error) {
		info, err := h.cfg.Core.Describe(ctx, &apiv1.DescribeRequest{Path: in.path()})
		if err != nil {
			return nil, err
		}
		return &contextAnswer{ETag: etag(info.GetRevision()), Body: contextOf(info)}, nil
	})
	register(h, operation{
		id: "listChildren", tag: "contexts", method: http.MethodGet, path: "/children/{path}", summary: "List the children of a path",
		description: "Paged, in name order. The root can always be listed. Any other path must be visible to the caller, or be an ancestor of one that is.",
		problems:    []problemCase{badRequest, notFound},
	}, func(ctx context.Context, in *childrenQuery) (*childrenAnswer, error) {
		list, err := h.cfg.Core.List(ctx, &apiv1.ListRequest{Path: in.path(), After: in.After, Limit: in.Limit})
		if err != nil {
			return nil, err
		}
		return &childrenAnswer{Body: childrenOf(list)}, nil
	})
}
