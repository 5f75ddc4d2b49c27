package coap

import (
	"fmt"
	"slices"
	"time"

	"banyan/devices/internal/mapping"

	"github.com/plgd-dev/go-coap/v3/message"
	"github.com/plgd-dev/go-coap/v3/message/codes"
	"github.com/plgd-dev/go-coap/v3/message/pool"
)

// textual lists the supported content formats: text, links, XML, bytes, and JSON with its SenML and
// LwM2M forms. Others are rejected because they could be misread: in CBOR, -18 is the byte "1".
var textual = []message.MediaType{0, 40, 41, 42, 50, 110, 11543}

// answer is a response or a notification.
type answer struct {
	code    codes.Code
	body    []byte
	opaque  bool  // the body may be a binary number
	problem error // why the body cannot be used as a value

	block  block // zero if the body is not divided
	etag   string
	maxAge time.Duration // 0 if the device gives none
}

func answerOf(m *pool.Message) answer {
	a := answer{code: m.Code()}
	a.body, a.problem = m.ReadBody()
	if value, err := m.GetOptionUint32(message.Block2); err == nil {
		a.block = blockOf(value)
	}
	if etag, err := m.ETag(); err == nil {
		a.etag = string(etag)
	}
	if seconds, err := m.GetOptionUint32(message.MaxAge); err == nil {
		a.maxAge = time.Duration(seconds) * time.Second
	}

	switch format, undeclared := m.ContentFormat(); {
	case !a.succeeded():
		a.problem = fmt.Errorf("the device answered %d.%02d %s", a.code>>5, a.code&31, a.code)
	case undeclared != nil:
		a.opaque = mapping.IsPadded(a.body)
	case format == message.AppOctets:
		isObject := len(a.body) > len(`{"":}`) && a.body[0] == '{'
		a.opaque = len(a.body) <= mapping.MaxNumberBytes && !isObject
	case !slices.Contains(textual, format):
		a.problem = fmt.Errorf("the content format %d is not supported", format)
	}
	return a
}

func (a *answer) succeeded() bool { return a.code>>5 == 2 }

// isPartial reports whether the body needs other blocks.
func (a *answer) isPartial() bool { return a.problem == nil && (a.block.more || a.block.offset > 0) }
