package rest

import "banyan/proto/apiv1"

// Position is where a context is.
type Position struct {
	Latitude  float64 `json:"latitude" example:"52.52" doc:"Degrees north (WGS 84)."`
	Longitude float64 `json:"longitude" example:"13.405" doc:"Degrees east (WGS 84)."`
	From      string  `json:"from" example:"/sites/berlin/system" doc:"The context that sets it: this one, one above it, or its owner's /system."`
}

// PositionOf converts a position of the API; nil stays nil.
func PositionOf(p *apiv1.GeoPosition) *Position {
	if p == nil {
		return nil
	}
	return &Position{Latitude: p.GetLatitude(), Longitude: p.GetLongitude(), From: p.GetFrom()}
}

// PositionChange sets a position with both coordinates, and clears it with neither.
type PositionChange struct {
	_         struct{} `additionalProperties:"false"`
	Latitude  *float64 `json:"latitude,omitempty" minimum:"-90" maximum:"90" example:"52.52" doc:"Degrees north (WGS 84)."`
	Longitude *float64 `json:"longitude,omitempty" minimum:"-180" maximum:"180" example:"13.405" doc:"Degrees east (WGS 84)."`
}

func (p *PositionChange) toProto() *apiv1.PositionChange {
	if p == nil {
		return nil
	}
	return &apiv1.PositionChange{Latitude: p.Latitude, Longitude: p.Longitude}
}
