package model

import (
	"slices"
	"strconv"
	"strings"
)

// Position is a sequence number together with the epoch that assigned it. Two positions are equal
// only if both parts are. Numbers keep increasing from one epoch to the next.
type Position struct {
	Epoch  Epoch
	Number uint64
}

// Revision is the position of a settings commit on the node that owns the settings.
type Revision = Position

// Version is the position of a context's last change on the node that owns it.
type Version = Position

// IsZero reports whether nothing was numbered yet.
func (p Position) IsZero() bool { return p == Position{} }

// String is "epoch@number", empty for the zero position.
func (p Position) String() string {
	if p.IsZero() {
		return ""
	}
	return p.Epoch.String() + "@" + strconv.FormatUint(p.Number, 10)
}

// ParsePosition reads what String wrote.
func ParsePosition(text string) (Position, error) {
	if text == "" {
		return Position{}, nil
	}
	epochText, numberText, _ := strings.Cut(text, "@")
	epoch, err := ParseEpoch(epochText)
	if err != nil {
		return Position{}, invalidf("%s is not a position: it is written 7-0123456789abcdef@42", quoted(text))
	}
	number, err := strconv.ParseUint(numberText, 10, 64)
	if err != nil {
		return Position{}, invalidf("%s is not a position: it is written 7-0123456789abcdef@42", quoted(text))
	}
	return Position{epoch, number}, nil
}

// MarshalText is String.
func (p Position) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText is ParsePosition.
func (p *Position) UnmarshalText(text []byte) error {
	parsed, err := ParsePosition(string(text))
	if err == nil {
		*p = parsed
	}
	return err
}

// Begin records the start of an epoch: the first number that it may assign.
type Begin struct {
	Epoch Epoch  `json:"epoch"`
	First uint64 `json:"first"`
}

// Chain is the history of a sequence: its epochs in order, each with its first number. First
// numbers never decrease. Two nodes that hold the same sequence compare their chains to find where
// their histories diverge.
type Chain []Begin

// Validate checks that ordinals increase and first numbers do not decrease.
func (c Chain) Validate() error {
	for i, b := range c {
		if b.Epoch.IsZero() || b.First == 0 {
			return invalidf("epoch %d of the chain is empty", i)
		}
		if i > 0 && (b.Epoch.Ordinal <= c[i-1].Epoch.Ordinal || b.First < c[i-1].First) {
			return invalidf("epoch %s at %d does not follow epoch %s at %d", b.Epoch, b.First, c[i-1].Epoch, c[i-1].First)
		}
	}
	return nil
}

// Last returns the current epoch, or zero for an empty chain.
func (c Chain) Last() Begin {
	if len(c) == 0 {
		return Begin{}
	}
	return c[len(c)-1]
}

// Index returns the index of epoch in the chain, or -1.
func (c Chain) Index(epoch Epoch) int {
	for i, v := range slices.Backward(c) {
		if v.Epoch == epoch {
			return i
		}
	}
	return -1
}

// EpochOf returns the epoch that assigned number, and whether the chain reaches back that far.
func (c Chain) EpochOf(number uint64) (Epoch, bool) {
	for _, v := range slices.Backward(c) {
		if v.First <= number {
			return v.Epoch, true
		}
	}
	return Epoch{}, false
}

// Holds reports whether the position lies on the chain: the chain has its epoch, and the number is
// within that epoch's range.
func (c Chain) Holds(p Position) bool {
	i := c.Index(p.Epoch)
	if i < 0 || p.Number < c[i].First {
		return false
	}
	return i+1 == len(c) || p.Number < c[i+1].First
}

// Common compares c, the chain of a receiver that has everything up to number at, with the sender's
// chain. It returns the highest number up to which their histories agree. A result below at means a
// fork: the sender was rolled back, restored or cloned, and does not know what the receiver has
// above that number.
func (c Chain) Common(at uint64, sender Chain) uint64 {
	shared := 0
	for shared < len(c) && shared < len(sender) && c[shared] == sender[shared] {
		shared++
	}
	if shared == 0 {
		return 0
	}
	if shared < len(c) {
		at = min(at, c[shared].First-1)
	}
	if shared < len(sender) {
		at = min(at, sender[shared].First-1)
	}
	return at
}
