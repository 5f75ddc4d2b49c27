package lifecycle

import (
	"crypto/sha256"
	"encoding/hex"

	"banyan/internal/text/clip"
	"banyan/model"
	"banyan/server/internal/core/subjects"
)

// SettingState is the setting of an alert's context that holds its Record.
const SettingState = subjects.SettingState

// Parameters of the functions of that context, one for each action.
const (
	ParameterID       = "id"
	ParameterToken    = "nonce"
	ParameterComment  = "comment"
	ParameterUntil    = "until"
	ParameterAssignee = "assignee"
	ParameterStage    = "stage"
)

// Limits of a record. Longer texts end in an ellipsis.
const (
	IDLength        = 15
	MaxMessageBytes = 2000
	MaxValueBytes   = 500
)

// ContextPath is where the record of an alert is stored.
func ContextPath(definition, subject model.Path, key string) model.Path {
	leaf := Digest(key)
	folder, err := definition.Join(subject)
	if err == nil {
		if path, err := folder.Child(leaf); err == nil {
			return path
		}
	}
	path, _ := definition.Child(leaf) // too deep otherwise; definitions leave room for this
	return path
}

// Digest is a short, stable name for a text.
func Digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}

// Shorten limits a text to a number of bytes, and shows that it did.
func Shorten(text string, limit int) string { return clip.Marked(text, limit, "…") }
