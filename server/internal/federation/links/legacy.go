package links

import (
	"strings"

	"banyan/model"
	"banyan/proto/linkv1"
)

// tooOld recognizes how releases up to 0.3.0 refuse a restricted operation, and returns the error
// for the caller. It returns nil for any other outcome.
func (l *Links) tooOld(request *linkv1.ExecuteRequest, err error) error {
	unknown := err != nil && model.KindOf(err) == model.KindUnsupported && strings.Contains(err.Error(), "an operation that this version does not know")
	if request.GetRestricted() == nil || !unknown {
		return nil
	}
	return &model.Error{
		Kind:   model.KindDenied,
		Detail: "denied by " + l.Self.Name + ": this acts beyond its own path, and the next node's release cannot limit it to your rights",
		Remedy: "upgrade the nodes on the way to it, or ask a user who has this right on all of that node",
	}
}
