package rest

import (
	"context"
	"net/http"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"
)

// Precondition makes a change conditional on the context's revision.
type Precondition struct {
	IfMatch string `header:"If-Match" maxLength:"256" example:"\"7-0123456789abcdef@42\"" doc:"The ETag from an earlier read. The change is applied only if the context still has that revision; otherwise the response is 412 with the current one. Omit it or send * to accept any revision."`
}

// Once holds the idempotency key of a request.
type Once struct {
	Key string `header:"Idempotency-Key" maxLength:"64" example:"00112233445566778899aabbccddeeff" doc:"32 random hexadecimal digits. If the same caller repeats the same request with this key within a day, it is not executed again, and the response gives its outcome."`
}

// id returns the request ID, without the quotes that some clients put around the header.
func (o Once) id() string { return strings.Trim(o.Key, `"`) }

// revision returns the revision in If-Match, or "" if any is acceptable. Quotes are optional. So is
// the W/ prefix that a compressing proxy adds, because the tag names a revision, not bytes.
func (p Precondition) revision() (string, error) {
	tag := strings.TrimSpace(p.IfMatch)
	if tag == "" || tag == "*" {
		return "", nil
	}
	bare := strings.TrimPrefix(tag, "W/")
	if inner, quoted := strings.CutPrefix(bare, `"`); quoted {
		if inner, quoted = strings.CutSuffix(inner, `"`); !quoted {
			return "", badTag()
		}
		bare = inner
	}
	if strings.ContainsAny(bare, `", `) {
		return "", badTag()
	}
	at, err := model.ParsePosition(bare)
	if err != nil || at.IsZero() {
		return "", badTag()
	}
	return at.String(), nil
}

func badTag() error {
	return &model.Error{
		Kind: model.KindInvalid, Detail: "If-Match is not one ETag of a context", Remedy: `send the header ETag of an answer as it came, like "7-0123456789abcdef@42", or *`,
	}
}

// asPreconditionFailed converts a conflict caused by an outdated revision into a 412 with the
// current revision.
func (h *Handler) asPreconditionFailed(ctx context.Context, path, expected string, err error) error {
	if expected == "" || model.KindOf(err) != model.KindConflict {
		return err
	}
	current, readErr := h.cfg.Core.Describe(ctx, &apiv1.DescribeRequest{Path: path})
	if readErr != nil || current.GetRevision() == expected {
		return err // it was removed meanwhile, or the conflict has another cause
	}
	p := problemOf(err)
	p.Status = http.StatusPreconditionFailed
	p.Title = http.StatusText(http.StatusPreconditionFailed)
	p.Revision = current.GetRevision()
	p.Detail = "somebody changed it: its revision is " + p.Revision + " now, not " + expected
	p.Remedy = "read it again and reapply your change"
	p.header.Set("ETag", etag(p.Revision))
	return p
}

var preconditionFailed = problemCase{http.StatusPreconditionFailed, "The context's revision does not match If-Match, because someone else changed it. Nothing was changed. The problem and the ETag header give the current revision."}
