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
	body, found := extraField(extra, tagsField)
	if !found {
		return nil
	}
	tags, _ := model.ParseTags(string(body))
	tags, _ = model.Tags(nil).With(tags) // drops empty values, and enforces the limit
	return tags
}
