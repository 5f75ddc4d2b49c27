package pki

import (
	"encoding/binary"
	"encoding/json"
	"io"
	"strings"
	"unicode"

	"banyan/model"
)

// A verdict is the single message that each end sends right after the TLS handshake, to accept the
// connection or give the reason for refusing it. On the wire it is a 4-byte big-endian length
// followed by JSON. Unknown fields are ignored.
type verdict struct {
	OK       bool            `json:"ok"`
	Refusal  string          `json:"refusal,omitempty"`
	Kind     model.ErrorKind `json:"kind,omitempty"`
	Incident string          `json:"incident,omitempty"`
	Detail   string          `json:"detail,omitempty"` // sent only to known peers
}

const (
	maxVerdictBytes = 4 << 10
	maxDetailBytes  = 600 // JSON escaping can expand one byte to six
	maxWordBytes    = 32
)

func writeVerdict(w io.Writer, v verdict) error {
	v.Detail = Printable(v.Detail, maxDetailBytes)
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	return err
}

// readVerdict reads the other end's verdict. It truncates the texts and replaces control
// characters.
func readVerdict(r io.Reader) (verdict, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return verdict{}, err
	}
	size := binary.BigEndian.Uint32(head[:])
	if size > maxVerdictBytes {
		return verdict{}, model.Errorf(model.KindInvalid, "the other end's verdict has %d bytes, at most %d are allowed: it speaks another protocol",
			size, maxVerdictBytes)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return verdict{}, err
	}
	var v verdict
	if err := json.Unmarshal(body, &v); err != nil {
		return verdict{}, model.Errorf(model.KindInvalid, "the other end's verdict cannot be read: it speaks another protocol")
	}
	v.Refusal = Printable(v.Refusal, maxWordBytes)
	v.Incident = Printable(v.Incident, maxWordBytes)
	v.Detail = Printable(v.Detail, maxDetailBytes)
	if v.Kind == model.KindInternal || v.Kind > model.KindUnknownFate {
		v.Kind = model.KindUnauthenticated
	}
	return v, nil
}

// refusalError returns the error for the end that was refused. Its text makes clear that the reason
// comes from the peer.
func (v verdict) refusalError(peer string) error {
	reason := refusalNamed(v.Refusal)
	err := &model.Error{Kind: v.Kind, Remedy: refusals[reason].foreign, Err: refusalCause{reason}}
	switch {
	case v.Detail != "":
		err.Detail = peer + " refused this connection: " + v.Detail
	case v.Incident != "":
		err.Detail = peer + " refused this connection as " + v.Kind.String() + ", incident " + v.Incident
		err.Remedy = "the other node's log gives the reason under this incident number; a new node needs an invitation, and a node that is no longer recognized needs one from `banyan invite --again LINK`"
	default:
		err.Detail = peer + " refused this connection without a reason"
	}
	return err
}

// Printable makes untrusted text safe for logs and terminals. It returns at most size bytes of
// valid UTF-8, with unprintable characters replaced.
func Printable(text string, size int) string {
	text = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, strings.ToValidUTF8(text[:min(len(text), size)], "?"))
	return text
}
