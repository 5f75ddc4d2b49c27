package rest

import (
	"context"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"strconv"

	"github.com/danielgtaylor/huma/v2"
)

// Reviewer generates the review of an incident, with the rights of the caller in ctx.
type Reviewer interface {
	Review(ctx context.Context, id, format, timezone string) (*Review, error)
}

// Review is a generated file, together with the data gaps that it mentions.
type Review struct {
	Name, MediaType string
	Content         []byte
	Problems        []string
	MissingNodes    int
}

type reviewQuery struct {
	IncidentParameter
	Format   string `query:"format" doc:"pdf (the default), html, xlsx, json, or csv for the timeline alone."`
	Timezone string `query:"timezone" doc:"Like Europe/Berlin; default the node's."`
}

func (h *Handler) addIncidentReview() {
	register(h, operation{
		id: "reviewIncident", tag: "incidents", method: http.MethodGet, path: "/incidents/{id}/review", summary: "Download the review of an incident",
		description: "Its times to acknowledge, mitigate and resolve, charts, alerts, procedure and timeline, as far as the caller may see them.",
		problems: []problemCase{
			badRequest, notFound,
			{http.StatusConflict, "The timeline changed while it was being read. Try again."},
			{http.StatusGatewayTimeout, "It took too long."},
		},
		success: h.reportResponse(),
	}, func(ctx context.Context, in *reviewQuery) (*huma.StreamResponse, error) {
		review, err := h.cfg.Reviews.Review(ctx, in.ID, in.Format, in.Timezone)
		if err != nil {
			return nil, err
		}
		return &huma.StreamResponse{Body: review.write}, nil
	})
}

// write sends the file as a download, and lists its data gaps in headers.
func (r *Review) write(ctx huma.Context) {
	const maxHeaders = 8 // proxies limit their size
	for i, problem := range r.Problems {
		if i == maxHeaders {
			ctx.AppendHeader("Banyan-Incomplete", url.PathEscape(fmt.Sprintf("The review lists %d more.", len(r.Problems)-i)))
			break
		}
		if short := fmt.Sprintf("%.300s", problem); short != problem {
			problem = short + "…"
		}
		ctx.AppendHeader("Banyan-Incomplete", url.PathEscape(problem))
	}

	ctx.SetHeader("Banyan-Missing-Nodes", strconv.Itoa(r.MissingNodes))
	ctx.SetHeader("Content-Type", r.MediaType)
	ctx.SetHeader("Content-Length", strconv.Itoa(len(r.Content)))
	ctx.SetHeader("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": r.Name}))
	_, _ = ctx.BodyWriter().Write(r.Content) // it fails only when the client has gone
}
