package controller

import (
	"unicode/utf8"

	"banyan/model"
	"banyan/pki"
)

// About says of an error what was being done, and with what.
func About(err error, op string, at model.Address) error {
	return &model.Error{Kind: model.KindOf(err), Op: op, Path: at.Path, Name: at.Name, Err: err}
}

// Unknown reports whether an error leaves open what was done.
func Unknown(err error) bool {
	kind := model.KindOf(err)
	return kind == model.KindUnknownFate || kind == model.KindTimeout || kind == model.KindCanceled
}

// Clip cuts text at most bytes, between letters.
func Clip(text string, most int) string {
	const mark = "..."
	if len(text) <= most {
		return text
	}
	cut := most - len(mark)
	for cut > 0 && !utf8.RuneStart(text[cut]) {
		cut--
	}
	return text[:cut] + mark
}

// Because is the reason of a state behind what it is; a state that has just begun has none.
func Because(detail string) string {
	if detail == "" {
		return ""
	}
	return ": " + pki.Printable(detail, 600)
}
