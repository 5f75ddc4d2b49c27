package wire

// Refusal is a device's negative answer: an Error, Reject or Abort, with its code or reason. The class
// of an error adds nothing to its code, and is left out.
type Refusal struct {
	Type byte
	Code uint64
}

// The refusals that a client acts on.
var (
	ErrConfiguring     = Refusal{Error, 2}
	ErrDeviceBusy      = Refusal{Error, 3}
	ErrTimeStamp       = Refusal{Error, 14}
	ErrNoSpace         = Refusal{Error, 19}
	ErrReadDenied      = Refusal{Error, 27}
	ErrServiceDenied   = Refusal{Error, 29}
	ErrUnknownObject   = Refusal{Error, 31}
	ErrUnknownProperty = Refusal{Error, 32}
	ErrOutOfRange      = Refusal{Error, 37}
	ErrWriteDenied     = Refusal{Error, 40}
	ErrArrayIndex      = Refusal{Error, 42}
	ErrOptional        = Refusal{Error, 45}
	ErrBusy            = Refusal{Error, 82}

	ErrUnknownService = Refusal{Reject, 9}

	ErrOverflow       = Refusal{Abort, 1}
	ErrPreempted      = Refusal{Abort, 3}
	ErrNoSegmentation = Refusal{Abort, 4}
	ErrNoResources    = Refusal{Abort, 9}
)

// Error is the standard name of the code or reason.
func (r Refusal) Error() string {
	switch r.Type {
	case Reject:
		return "rejected: " + rejectReasons.Of(r.Code, "reason")
	case Abort:
		return "aborted: " + abortReasons.Of(r.Code, "reason")
	}
	return errorCodes.Of(r.Code, "error")
}

// Refusal reads an error's class and code, which some services wrap in field 0.
func (l List) Refusal() Refusal {
	if l.At(0).Class == Constructed {
		l = l[0].List
	}
	code, _ := l.At(1).Unsigned() // 0 is "other"
	return Refusal{Error, code}
}
