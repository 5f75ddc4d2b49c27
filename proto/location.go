package proto

import (
	"banyan/model"
	"banyan/proto/modelv1"

	"google.golang.org/protobuf/encoding/protowire"
	pb "google.golang.org/protobuf/proto"
)

// locationField is the field of a linkv1.Definition that carries the context's position. It is left
// undeclared, so that every version stores and relays it as an unknown field.
const locationField protowire.Number = 100

// FromLocation is a position on the wire, nil for none.
func FromLocation(l model.Location) *modelv1.Location {
	if !l.Known {
		return nil
	}
	return &modelv1.Location{Latitude: l.Latitude, Longitude: l.Longitude}
}

// ToLocation is the reverse. The caller checks the coordinates.
func ToLocation(wire *modelv1.Location) model.Location {
	return model.Location{Latitude: wire.GetLatitude(), Longitude: wire.GetLongitude(), Known: wire != nil}
}

// LocationExtra encodes a position as the extra fields of a context.
func LocationExtra(l model.Location) string {
	if !l.Known {
		return ""
	}
	body, _ := pb.Marshal(FromLocation(l)) // two numbers always encode
	return string(protowire.AppendBytes(protowire.AppendTag(nil, locationField, protowire.BytesType), body))
}

// LocationOf finds the position in the extra fields of a context. One that is malformed or not on
// the globe counts as none.
func LocationOf(extra string) model.Location {
	body, found := extraField(extra, locationField)
	if !found {
		return model.Location{}
	}
	var wire modelv1.Location
	if Unmarshal(body, &wire) != nil || ToLocation(&wire).Check() != nil {
		return model.Location{}
	}
	return ToLocation(&wire)
}
