package sinks

import (
	"context"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/transfer"
	"banyan/server/internal/workflows/sinks/destination"
)

type discarding struct{ destination.Writer }

func (discarding) Write(context.Context, []destination.Record) (destination.Outcome, error) {
	return destination.Outcome{}, nil
}

func TestPositionHasTheNewestOwnSample(t *testing.T) {
	r := &runner{sinks: &sinks{Config: Config{Env: controller.Env{Now: time.Now}}}, writer: discarding{}, deadLetters: &deadLetters{}}
	err := r.sendRuns(t.Context(), []transfer.Run{
		{Type: model.TypeInt64, Own: true, Points: []archive.Point{{Time: 400}, {Time: 500, Code: archive.GapFailover}}},
		{Type: model.TypeInt64, Own: true, Points: []archive.Point{{Time: 300}}},
		{Type: model.TypeInt64, Points: []archive.Point{{Time: 600}}},
	})
	if err != nil || r.pos.Newest != timeOf(400) {
		t.Errorf("got %v, %v", r.pos.Newest, err)
	}
}
