// Package review makes the post-incident review document. It reads through the API's handlers, which
// apply the caller's rights, and does not store anything.
package review

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/rest"
	"banyan/internal/schedule"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/reporting/reports/document"

	"google.golang.org/protobuf/proto"
)

const (
	maxRunning  = 2
	maxDuration = 2 * time.Minute
)

// Config holds the dependencies of reviews. Incident and History take the caller from their context.
type Config struct {
	Node     string
	Now      func() time.Time
	Incident func(context.Context, *apiv1.GetIncidentRequest) (*apiv1.GetIncidentResponse, error)
	History  func(context.Context, *apiv1.HistoryRequest) (*apiv1.HistoryResponse, error)
}

// Service makes reviews, maxRunning at a time.
type Service struct {
	cfg     Config
	running chan struct{}
}

var _ rest.Reviewer = (*Service)(nil)

// New returns a service.
func New(cfg Config) *Service {
	return &Service{cfg: cfg, running: make(chan struct{}, maxRunning)}
}

// Review returns the review of an incident. The defaults are PDF and the node's time zone.
func (s *Service) Review(ctx context.Context, id, format, timezone string) (*rest.Review, error) {
	format = cmp.Or(format, "pdf")
	if document.MediaTypes[format] == "" {
		return nil, invalid.Setting("format", "use pdf, html, xlsx, csv or json", "there is no format %.20q", format)
	}
	zone, err := schedule.ParseZone(cmp.Or(timezone, "Local"))
	if err != nil {
		return nil, invalid.In("timezone", err)
	}

	ctx, cancel := context.WithTimeout(ctx, maxDuration)
	defer cancel()
	select {
	case s.running <- struct{}{}:
		defer func() { <-s.running }()
	case <-ctx.Done():
		return nil, model.Errorf(model.KindTimeout, "the review waited too long: %d others are being made", maxRunning)
	}

	detail, err := s.allPages(ctx, id)
	if err != nil {
		return nil, err
	}
	r := newReview(detail, s.cfg.Now().In(zone))
	s.addCharts(ctx, r)
	who := auth.CallerOf(ctx).Principal
	r.doc.Origin = fmt.Sprintf("Made by Banyan at %s on %s, with the rights of %s.", s.cfg.Node, r.now.Format("2006-01-02 15:04 MST"), who.Chain)

	content, err := r.doc.Render(format)
	if err != nil {
		return nil, err
	}
	return &rest.Review{
		Name:         "incident-" + detail.GetIncident().GetId() + "." + format,
		MediaType:    document.MediaTypes[format],
		Content:      content,
		Problems:     r.doc.Problems(),
		MissingNodes: len(r.doc.Missing),
	}, nil
}

// allPages returns an incident with its whole timeline. A late entry shifts the entries after it, so
// pages overlap by one entry to verify that none was skipped or repeated.
func (s *Service) allPages(ctx context.Context, id string) (*apiv1.GetIncidentResponse, error) {
	detail, err := s.cfg.Incident(ctx, &apiv1.GetIncidentRequest{Id: id})
	if err != nil {
		return nil, err
	}

	for detail.GetMoreEntries() > 0 {
		last := len(detail.Timeline) - 1
		page, err := s.cfg.Incident(ctx, &apiv1.GetIncidentRequest{Id: id, SkipEntries: uint32(last)})
		if err != nil {
			return nil, err
		}
		if len(page.Timeline) < 2 || !proto.Equal(page.Timeline[0], detail.Timeline[last]) {
			return nil, &model.Error{Kind: model.KindConflict, Detail: "the timeline changed while it was being read", Remedy: "try again"}
		}

		page.Timeline = append(detail.Timeline[:last:last], page.Timeline...)
		page.Warnings = append(page.Warnings, detail.Warnings...)
		detail = page
	}
	return detail, nil
}
