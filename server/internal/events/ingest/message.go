package ingest

import (
	"context"

	"banyan/model"
)

// Store stores the events in a message of another protocol, as the JSON handler does for a request.
func Store(ctx context.Context, to Recorder, text string, cfg Config) error {
	cfg = cfg.validate()
	_, err := cfg.storePlain(ctx, to, text)
	return err
}

// Events decodes a message of another protocol that has the format of the JSON handler. It fails if
// any record is unusable.
func Events(text string) ([]model.Event, error) {
	cfg := Config{}.validate()
	events, err := decodePlain(text, &cfg)
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "%w", err)
	}
	return events, nil
}
