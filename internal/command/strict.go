package command

import (
	"context"

	"banyan/model"
)

// SettingStrict is the name of the device setting that StrictnessOf reads. It is a bool without a
// default, since having no value is its third state.
const SettingStrict = "strict_commands"

// StrictControl is the entry for SettingStrict in a kind's form.
var StrictControl = model.Control{Setting: SettingStrict, Choices: []string{"true", "false"}}

// HintLimits says how to send a value that a device's declared limits exclude.
const HintLimits = "if the device's limits are wrong, set " + SettingStrict + "=false on the device, or on its broker"

// Strictness says which risky commands a device refuses. It sends the others with a warning.
type Strictness uint8

// The values of Strictness.
const (
	RefuseOutOfRange Strictness = iota // the default
	RefuseRisky                        // strict_commands=true
	RefuseNothing                      // strict_commands=false
)

// StrictnessOf interprets a value of SettingStrict.
func StrictnessOf(setting model.Value) Strictness {
	switch {
	case setting.IsNone():
		return RefuseOutOfRange
	case setting.Bool():
		return RefuseRisky
	default:
		return RefuseNothing
	}
}

// Caution warns of a risky command before it is written, or returns its refusal.
func Caution(ctx context.Context, strict Strictness, text string) error {
	if strict == RefuseRisky {
		return refusal(text, "the device's setting "+SettingStrict+" refuses such commands")
	}
	Warn(ctx, text)
	return nil
}

// OutOfRange is Caution for a value outside the limits that its device declares.
func OutOfRange(ctx context.Context, strict Strictness, text string) error {
	if strict == RefuseOutOfRange {
		From(ctx).update(func(t *Tracker) { t.outOfRange = text })
		return refusal(text, HintLimits)
	}
	return Caution(ctx, strict, text)
}

// OutOfRange says why the command was refused under RefuseOutOfRange, or is empty.
func (t *Tracker) OutOfRange() (text string) {
	t.update(func(t *Tracker) { text = t.outOfRange })
	return text
}

func refusal(text, hint string) error {
	return &model.Error{Kind: model.KindInvalid, Detail: "nothing was written: " + text, Remedy: hint}
}
