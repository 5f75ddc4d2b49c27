package failover

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"

	"banyan/model"
)

// Every connection between members begins with a request and a reply, each a length-prefixed JSON
// frame. The request's kind says what follows on the connection, as listed here.
const (
	kindRaft     = "raft"     // the Raft library's protocol
	kindGossip   = "gossip"   // a stream of memberlist
	kindPackets  = "packets"  // packets of memberlist, one in each frame
	kindReport   = "report"   // a report for each empty frame
	kindForward  = "forward"  // the bytes of a client's connection
	kindSnapshot = "snapshot" // files
	kindCopies   = "copies"   // the names that are wanted, then files
	// Older members refuse the following as unsupported.
	kindHistory   = "history"   // nothing; the reply says whether the caller's files belong to the leader's history
	kindItems     = "items"     // the last shared revision, then batches of what the member stores
	kindRebuild   = "rebuild"   // nothing
	kindMoved     = "moved"     // nothing; the caller has new addresses
	kindCompanion = "companion" // the protocol of GroupConfig.Companion
	kindOwner     = "owner"     // nothing; the body is for GroupConfig.Answer
	// Older members refuse this one as well.
	kindConsult = "consult" // a frame for GroupConfig.Consulted, then a frame with its answer

	kindJoin = "join" // nothing; the only kind that a non-member may ask for
)

type request struct {
	Kind     string `json:"kind"`
	Index    uint64 `json:"index,omitempty"`    // index of the wanted snapshot
	Listener string `json:"listener,omitempty"` // the listener that accepted a forwarded connection
	From     string `json:"from,omitempty"`     // the client's address
	Proxied  bool   `json:"proxied,omitempty"`  // From was stated in the PROXY protocol

	Term     uint64     `json:"term,omitempty"`     // the caller's Raft term
	Progress []progress `json:"progress,omitempty"` // positions of the caller's files
	Folder   string     `json:"folder,omitempty"`   // for the files that a rebuild sets aside
	Body     []byte     `json:"body,omitempty"`

	Secret []byte  `json:"secret,omitempty"` // the invitation's secret, for kindJoin
	Member *Member `json:"member,omitempty"`
	Format int     `json:"format,omitempty"`
}

type reply struct {
	Problem *problem `json:"problem,omitempty"`
	// Stranger is set if the caller is not a member. It is the index of the roster that lacks it.
	Stranger uint64 `json:"stranger,omitempty"`

	Term     uint64       `json:"term,omitempty"`
	Progress []progress   `json:"progress,omitempty"` // of the files whose items follow
	Diverged string       `json:"diverged,omitempty"` // how the caller's history differs
	Files    []fileHeader `json:"files,omitempty"`
	Roster   *Roster      `json:"roster,omitempty"`
	Node     string       `json:"node,omitempty"`
	Secrets  []byte       `json:"secrets,omitempty"` // the node's key for secret settings
	Body     []byte       `json:"body,omitempty"`
}

type problem struct {
	Kind   model.ErrorKind `json:"kind"`
	Detail string          `json:"detail"`
	Remedy string          `json:"remedy,omitempty"`
}

const (
	maxRequestBytes = 8 << 10
	maxFrameBytes   = 16 << 20
)

var errBadMessage = model.Errorf(model.KindInvalid, "another member sent a malformed message")

func writeFrame(to io.Writer, body []byte) error {
	_, err := to.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	return err
}

func readFrame(from io.Reader, limit uint32) ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(from, length[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(length[:])
	if size > limit {
		return nil, errBadMessage
	}
	body := make([]byte, size)
	_, err := io.ReadFull(from, body)
	return body, err
}

func send(to io.Writer, message any) error {
	body, err := json.Marshal(message)
	if err != nil {
		return err
	}
	return writeFrame(to, body)
}

func receive(from io.Reader, message any) error { return receiveAtMost(from, maxFrameBytes, message) }

func receiveAtMost(from io.Reader, limit uint32, message any) error {
	body, err := readFrame(from, limit)
	if err == nil && json.Unmarshal(body, message) != nil {
		return errBadMessage
	}
	return err
}

// refuse replies with an error.
func refuse(to io.Writer, reason error) error {
	p := &problem{Kind: model.KindOf(reason), Detail: reason.Error()}
	var e *model.Error
	if errors.As(reason, &e) && e.Detail != "" {
		p.Detail, p.Remedy = e.Detail, e.Remedy
	}
	return send(to, &reply{Problem: p})
}
