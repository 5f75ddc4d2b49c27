package ingest

import "banyan/model"

// Decoder reads the format of the JSON handler from a stream. Unlike the handler, it refuses a whole
// text if one of its records is unusable. It is not safe for concurrent use.
type Decoder struct{ logs plainLogs }

// NewDecoder returns a decoder with the limits of one write.
func NewDecoder() *Decoder { return newDecoder(Config{}) }

// NewShipperDecoder is NewDecoder with Config.ShipperFormats.
func NewShipperDecoder() *Decoder { return newDecoder(Config{ShipperFormats: true}) }

func newDecoder(cfg Config) *Decoder {
	return &Decoder{plainLogs{cfg: new(cfg.validate()), stream: true}}
}

// Decode returns valid events, whose strings point into text. The next call overwrites the slice,
// but not what the events refer to.
func (d *Decoder) Decode(text string) ([]model.Event, error) { return d.logs.decode(text) }
