package model

import (
	"slices"
	"strings"
)

// Meaning says what a setting's value means to the features that cut across kinds, such as moves,
// undo and displays. Meanings are combined with |. The zero value is undecided, which only a secret
// may leave it.
type Meaning uint32

// The meanings of settings.
const (
	// Plain is for a setting to which none of the other meanings applies.
	Plain Meaning = 1 << iota
	// Describes is for a setting that changes neither when its context acts nor what it does.
	Describes
	// HoldsAddress is for a setting that says where or to whom the node sends. Displays do not see it.
	HoldsAddress
	// Commands is for a setting by which its context writes to equipment by itself. An undo leaves such
	// a context disabled.
	Commands

	// Connects is for a setting that decides how a device is reached. A staged assignment takes it
	// back if the device stops answering.
	Connects
	directsSecrets

	// Retention is for an age, a count or a size beyond which data is deleted. An age of zero is no
	// limit, and a size of zero the default one.
	Retention
	zeroKeepsNothing

	// Safeguard is for a setting that protects something unless it is false, empty or "none".
	Safeguard
	// Risk is for a setting that lifts a protection if it is true, or a text that is not empty.
	Risk

	// HoldsPaths is for a text with paths or patterns of the node's own tree, which a move rewrites.
	// A reference needs no such meaning, and neither does the path of something that cannot move, such
	// as a channel.
	HoldsPaths
	listsPaths
	selectsBelowPaths
	selectsBelowPatterns
	quotesPaths
	grantsRights
	mustExist
)

// Meanings that narrow another one, and include it.
const (
	// DirectsSecrets is for a setting that selects or authenticates the server to which a device sends
	// its secrets. Changing it needs the secrets again, or the right administer. Otherwise a user could
	// obtain a password by pointing the device at their own server.
	DirectsSecrets = Connects | directsSecrets
	// RetentionOrNone is a Retention for which zero keeps nothing.
	RetentionOrNone = Retention | zeroKeepsNothing

	// HoldsPathList is for patterns that are separated by commas, to which a move may add one.
	HoldsPathList = HoldsPaths | listsPaths
	// HoldsSubtrees is for a text whose paths without a wildcard also select everything below them.
	HoldsSubtrees = HoldsPaths | selectsBelowPaths
	// CoversSubtrees is for a text whose paths and patterns all select everything below their matches.
	CoversSubtrees = HoldsPaths | selectsBelowPatterns
	// HoldsCode is for a query, a condition, a script or JSON, where only quoted text is a path.
	HoldsCode = HoldsSubtrees | quotesPaths
	// HoldsGrants is for paths on which the setting gives rights. The caller of a move can leave them.
	HoldsGrants = HoldsPaths | grantsRights
	// HoldsExistingPath is for a path that is refused unless it exists.
	HoldsExistingPath = HoldsPaths | mustExist
)

// Has reports whether m includes all of another meaning.
func (m Meaning) Has(other Meaning) bool { return m&other == other }

// Weakens reports whether a change of the setting's value lifts a protection. That of an address does
// if its scheme loses the s for TLS, as from https to http.
func (s *Setting) Weakens(before, after Value) bool {
	was, _, _ := strings.Cut(before.Text(), "://")
	is, _, isURL := strings.Cut(after.Text(), "://")
	dropsTLS := isURL && s.Means&(Connects|HoldsAddress) != 0 && strings.EqualFold(was, is+"s")
	return dropsTLS || s.weakness(after) > s.weakness(before)
}

func (s *Setting) weakness(v Value) int {
	isOn, isOff := v.Bool(), v.Equal(Bool(false)) // a switch without a value is neither
	if s.Type == TypeString {
		isOn, isOff = v.Text() != "", v.Text() == "" || v.Text() == "none"
	}

	switch {
	case s.Weaker != nil:
		return 1 + slices.Index(s.Weaker, v.Text())
	case s.Means.Has(Safeguard) && isOff, s.Means.Has(Risk) && isOn:
		return 1
	}
	return 0
}

// Shortens reports whether a change of the setting's value may lower a retention.
func (s *Setting) Shortens(before, after Value) bool {
	was, is := int64(before.Bits()), int64(after.Bits())
	switch {
	case !s.Means.Has(Retention):
		return false
	case s.Means.Has(RetentionOrNone):
		return is < was
	case s.Type == TypeInt64 && is == 0: // the default size may be the lower one
		return was != 0
	}
	return is != 0 && (was == 0 || is < was)
}
