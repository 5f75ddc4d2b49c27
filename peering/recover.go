package peering

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"

	"google.golang.org/grpc/peer"
)

// Recovery is one attempt by a token holder to fetch a backup that is stored for another node.
type Recovery interface {
	// Challenge returns a challenge that only the holder of the recovery key can answer.
	Challenge() []byte
	// Answered opens the backup if the answer is right. A wrong answer counts as an attempt.
	Answered(answer []byte) (file io.ReadCloser, size int64, sum []byte, err error)
	// Kept consumes the token, once the whole backup has been delivered.
	Kept() error
}

// recoverTimeout limits a whole attempt, and proveKeyTimeout the steps before the transfer.
const (
	recoverTimeout  = time.Hour
	proveKeyTimeout = 30 * time.Second
	recoverChunk    = 64 << 10
)

// Recover serves the holder of a token for a backup that this node stores for another.
func (h *Hub) Recover(stream linkv1.JoinService_RecoverServer) error {
	p, ok := peer.FromContext(stream.Context())
	if !ok {
		return proto.Status(model.Errorf(model.KindUnauthenticated, "the connection is not authenticated"))
	}
	authenticated, ok := p.AuthInfo.(peerAuthInfo)
	if !ok || authenticated.conn.peer.Protocol != pki.ProtocolJoin || h.cfg.Recover == nil {
		return proto.Status(model.Errorf(model.KindUnauthenticated, "the connection is not from a joining node"))
	}
	ctx, cancel := context.WithTimeout(stream.Context(), recoverTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = authenticated.conn.Close() })()
	proofTimer := time.AfterFunc(proveKeyTimeout, func() { _ = authenticated.conn.Close() })
	defer proofTimer.Stop()
	err := h.recover(ctx, stream, authenticated.conn, proofTimer)
	if err != nil {
		h.log.Warn("a stored backup was not handed out", "address", authenticated.conn.peer.Address, "error", err)
	}
	return proto.Status(err)
}

// recover runs the steps of one attempt: the token, the challenge, the transfer and its confirmation.
// The timer limits the first two.
func (h *Hub) recover(ctx context.Context, stream linkv1.JoinService_RecoverServer, authenticated *peerConn, proofTimer *time.Timer) error {
	request, err := stream.Recv()
	if err != nil {
		return err
	}
	attempt, err := h.cfg.Recover(ctx, authenticated.peer, request.GetSecret())
	if err != nil {
		return err
	}
	authenticated.markAuthenticated()
	if err := stream.Send(&linkv1.RecoverResponse{Body: &linkv1.RecoverResponse_Challenge{Challenge: attempt.Challenge()}}); err != nil {
		return err
	}
	if request, err = stream.Recv(); err != nil {
		return err
	}
	file, size, sum, err := attempt.Answered(request.GetAnswer())
	if err != nil {
		return err
	}
	defer file.Close()
	proofTimer.Stop()
	offer := &linkv1.KeepOffer{Sum: sum, Size: uint64(size)}
	if err := stream.Send(&linkv1.RecoverResponse{Body: &linkv1.RecoverResponse_Backup{Backup: offer}}); err != nil {
		return err
	}
	chunk := make([]byte, recoverChunk)
	for {
		n, err := io.ReadFull(file, chunk)
		if n > 0 {
			if err := stream.Send(&linkv1.RecoverResponse{Body: &linkv1.RecoverResponse_Chunk{Chunk: bytes.Clone(chunk[:n])}}); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			break
		}
		if err != nil {
			return model.Errorf(model.KindInternal, "the stored backup cannot be read: %w", err)
		}
	}
	if request, err = stream.Recv(); err != nil || !request.GetKept() {
		return errors.Join(err, model.Errorf(model.KindUnavailable, "the requester did not confirm receipt of the backup"))
	}
	return attempt.Kept()
}

// Fetching configures fetching a stored backup with a token.
type Fetching struct {
	Token pki.Token
	Proxy Proxy
	// Answer solves the challenge that node asker has put to node asked.
	Answer func(challenge []byte, asker, asked model.NodeID) ([]byte, error)
	// Self is the fetching node's temporary identity.
	Self model.NodeID
	// Begin receives the backup's size and returns where to write it.
	Begin func(size int64) (io.Writer, error)
	// Done is called when the whole backup has arrived, before the token is consumed.
	Done func() error
}

// Fetch gets the backup that a token is for.
func (h *Hub) Fetch(ctx context.Context, f Fetching) error {
	config := h.pkiConfig(pki.ProtocolJoin)
	config.Node = f.Token.Node
	authenticated, err := h.connectTo(ctx, planFor(f.Token, f.Proxy), config)
	if err != nil {
		return rewordForJoin(err, f.Token)
	}
	defer authenticated.abandon()
	clientConn, err := authenticated.grpc()
	if err != nil {
		return err
	}
	stream, err := linkv1.NewJoinServiceClient(clientConn).Recover(ctx)
	if err != nil {
		return proto.FromStatus(err)
	}
	return proto.FromStatus(f.run(stream))
}

func (f *Fetching) run(stream linkv1.JoinService_RecoverClient) error {
	response, err := f.ask(stream, &linkv1.RecoverRequest{Body: &linkv1.RecoverRequest_Secret{Secret: f.Token.Secret.Reveal()}})
	if err != nil {
		return err
	}
	answer, err := f.Answer(response.GetChallenge(), f.Token.Node, f.Self)
	if err != nil {
		return err
	}
	if response, err = f.ask(stream, &linkv1.RecoverRequest{Body: &linkv1.RecoverRequest_Answer{Answer: answer}}); err != nil {
		return err
	}
	offer := response.GetBackup()
	if offer == nil || offer.GetSize() > 1<<62 {
		return model.Errorf(model.KindInvalid, "the other node did not describe its backup")
	}
	if err := f.download(stream, offer); err != nil {
		return err
	}
	if err := stream.Send(&linkv1.RecoverRequest{Body: &linkv1.RecoverRequest_Kept{Kept: true}}); err != nil {
		return nil //nolint:nilerr // the backup has arrived, and the token will expire
	}
	_ = stream.CloseSend()
	_, _ = stream.Recv() // the token is used up when the stream ends
	return nil
}

func (f *Fetching) ask(stream linkv1.JoinService_RecoverClient, request *linkv1.RecoverRequest) (*linkv1.RecoverResponse, error) {
	if err := stream.Send(request); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return stream.Recv() // after a failed Send, Recv returns the cause
}

func (f *Fetching) download(stream linkv1.JoinService_RecoverClient, offer *linkv1.KeepOffer) error {
	to, err := f.Begin(int64(offer.GetSize()))
	if err != nil {
		return err
	}
	sum := sha256.New()
	for left := offer.GetSize(); left > 0; {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		chunk := response.GetChunk()
		if len(chunk) == 0 || uint64(len(chunk)) > left {
			return model.Errorf(model.KindInvalid, "the other node sent data that does not match the backup's size")
		}
		if _, err := to.Write(chunk); err != nil {
			return err
		}
		sum.Write(chunk)
		left -= uint64(len(chunk))
	}
	if !bytes.Equal(sum.Sum(nil), offer.GetSum()) {
		return model.Errorf(model.KindCorrupt, "the received backup has the wrong checksum")
	}
	return f.Done()
}
