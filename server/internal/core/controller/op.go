package controller

import "strconv"

// Op is the operation that a request asks for.
type Op uint8

// The operations.
const (
	OpSet Op = iota + 1
	OpCall
	OpCreate
	OpRemove
	OpApply
	OpMove // only as the one edit of a batch
)

var opNames = [...]string{"", "set", "call", "create", "remove", "apply", "move"}

// String returns the operation's name, for messages.
func (o Op) String() string {
	if int(o) < len(opNames) {
		return opNames[o]
	}
	return "operation-" + strconv.Itoa(int(o))
}
