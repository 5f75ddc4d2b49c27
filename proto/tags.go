package proto

import (
	"banyan/model"

	"google.golang.org/protobuf/encoding/protowire"
)

// tagsField is the field of a linkv1.Definition that carries the context's own tags. Like
// locationField it is undeclared, so that nodes of every version store and relay it.
const tagsField protowire.Number = 101

// TagsExtra makes extra fields of a context from the result of model.Tags.Encode.
func TagsExtra(encoded string) string {
	if encoded == "" {
		return ""
	}
	return string(protowire.AppendString(protowire.AppendTag(nil, tagsField, protowire.BytesType), encoded))
}

// TagsOf finds the tags in the extra fields of a context. Malformed tags count as none.
func TagsOf(extra string) model.Tags {
	for rest := []byte(extra); len(rest) > 0; {
		number, typ, size := protowire.ConsumeField(rest)
		if size < 0 {
			break
		}
		if number == tagsField && typ == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(rest)
			body, _ := protowire.ConsumeString(rest[tag:])
			tags, _ := model.ParseTags(body)
			tags, _ = model.Tags(nil).With(tags) // drops empty values, and enforces the limit
			return tags
		}
		rest = rest[size:]
	}
	return nil
}
