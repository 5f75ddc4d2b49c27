package controller

import (
	"banyan/internal/text/clip"
	"banyan/model"
	"banyan/pki"
)

// About wraps an error with the operation and the address.
func About(err error, op string, at model.Address) error {
	return &model.Error{Kind: model.KindOf(err), Op: op, Path: at.Path, Name: at.Name, Err: err}
}

// Unknown reports whether an error leaves the operation's outcome unknown.
func Unknown(err error) bool {
	kind := model.KindOf(err)
	return kind == model.KindUnknownFate || kind == model.KindTimeout || kind == model.KindCanceled
}

// Clip truncates text to most bytes at a character boundary, marking the cut with "...".
func Clip(text string, maxBytes int) string { return clip.Marked(text, maxBytes, "...") }

// Because formats a state's detail as a suffix, ": detail". It returns "" if there is none.
func Because(detail string) string {
	if detail == "" {
		return ""
	}
	return ": " + pki.Printable(detail, 600)
}

// HiddenChild returns the error for taking away the parent of a device that the caller may not
// view.
func HiddenChild(parent model.Path) error {
	return &model.Error{
		Kind: model.KindDenied, Detail: parent.Base() + " is the parent of a device that is hidden from you",
		Remedy: "ask an administrator to unset that device's parent first",
	}
}
