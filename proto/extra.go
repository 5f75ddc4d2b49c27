package proto

import "google.golang.org/protobuf/encoding/protowire"

// partialField is the field of a linkv1.Definition that marks an alert definition as partial: some
// export along the route includes devices but not their alerts. Like locationField, it is not
// declared in the .proto file.
const partialField protowire.Number = 102

// PartialExtra returns the extra field that marks an alert definition as partial.
func PartialExtra() string {
	return string(protowire.AppendBytes(protowire.AppendTag(nil, partialField, protowire.BytesType), nil))
}

// IsPartial reports whether the extra fields of a context have that mark.
func IsPartial(extra string) bool {
	_, found := extraField(extra, partialField)
	return found
}

// extraField finds a length-delimited field among the extra fields of a context.
func extraField(extra string, wanted protowire.Number) (body []byte, found bool) {
	for rest := []byte(extra); len(rest) > 0; {
		number, typ, size := protowire.ConsumeField(rest)
		if size < 0 {
			break
		}
		if number == wanted && typ == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(rest)
			body, _ = protowire.ConsumeBytes(rest[tag:])
			return body, true
		}
		rest = rest[size:]
	}
	return nil, false
}
