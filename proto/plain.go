package proto

import (
	"strings"

	"google.golang.org/grpc/codes"
)

// transportErrors maps the connection errors of Go and gRPC to readable text. The first match wins.
var transportErrors = []struct{ part, says string }{
	{"connection refused", "the connection was refused"},
	{"reset by peer", "the connection was reset"},
	{"deadline exceeded", "no answer came in time"},
	{"i/o timeout", "no answer came in time"},
	{"context canceled", "it was cancelled before an answer came"},
	{"EOF", "the connection has ended"},
	{"transport is closing", "the connection has ended"},
	{"client connection is closing", "the connection has ended"},
	{"closed network connection", "the connection has ended"},
	{"broken pipe", "the connection has ended"},
	{"RST_STREAM", "the other end broke it off"},
}

// describeTransportError rewords a gRPC transport error for users. Errors from the peer's
// application arrive as a status detail, and never pass through here.
func describeTransportError(code codes.Code, message string) string {
	if code != codes.Unavailable && code != codes.Canceled {
		return message
	}
	for _, w := range transportErrors {
		if strings.Contains(message, w.part) {
			return w.says
		}
	}
	return message
}
