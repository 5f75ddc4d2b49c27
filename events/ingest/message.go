package ingest

import "banyan/model"

// Events decodes a message of another protocol that has the format of the JSON handler.
func Events(text string) ([]model.Event, error) {
	cfg := Config{}.validate()
	events, err := decodePlain(text, &cfg)
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "%w", err)
	}
	return events, nil
}
