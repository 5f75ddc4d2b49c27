package peering

import (
	"bytes"
	"context"
	"errors"
	"io"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// Shelf stores the encrypted backups of providers.
type Shelf interface {
	// Keeps returns the maximum backup size stored for a link's provider (0 for no backups), and
	// the SHA-256 of the newest stored backup.
	Keeps(link string) (most int64, newest []byte)
	// Take starts or resumes receiving a backup.
	Take(link string, sum []byte, size int64) (Taking, error)
}

// Taking is a backup that is being received.
type Taking interface {
	io.Writer
	// Offset returns the number of bytes received so far.
	Offset() int64
	// Finish stores the backup if it is complete. Stop abandons the transfer, and keeps the
	// received part for a later attempt.
	Finish() error
	Stop()
}

// Backup is an encrypted backup of this node.
type Backup struct {
	Sum  []byte // SHA-256
	Size int64
	// Open opens it for reading.
	Open func() (io.ReadSeekCloser, error)
}

// BackupSource supplies this node's newest backup to the consumers that store it.
type BackupSource interface {
	// Backup returns the backup to send over a link, if there is one.
	Backup(link string) (Backup, bool)
	// Sent reports that a link's consumer has stored a backup, or why it has not.
	Sent(link string, sum []byte, err error)
}

// Flow control for backups: at most backupWindow bytes are sent ahead of what the consumer has
// written to disk.
const (
	backupChunk  = 64 << 10
	backupWindow = 256 << 10
)

// runBackupStream receives the provider's backups until the stream ends. It runs even if no backups
// are stored at present, because the setting may change and each offer is checked when it arrives.
func (sc *sharedConn) runBackupStream(ctx context.Context, client linkv1.LinkServiceClient) error {
	shelf, name := sc.link.hub.cfg.Shelf, sc.link.cfg.Name
	limit, newest := shelf.Keeps(name)
	stream, err := client.Keep(ctx)
	if err != nil {
		return err
	}
	if err := stream.Send(&linkv1.KeepRequest{Body: &linkv1.KeepRequest_Keeping{Keeping: &linkv1.Keeping{Most: uint64(max(0, limit)), Newest: newest}}}); err != nil {
		return err
	}
	for {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		offer := response.GetOffer()
		if offer == nil {
			continue // a chunk that was in flight when the backup was refused
		}
		answer := &linkv1.KeepAnswer{Sum: offer.GetSum()}
		switch err := receiveBackup(stream, shelf, name, offer); {
		case errors.Is(err, errStream):
			return err
		case err != nil:
			sc.link.hub.log.Warn("a provider's backup was not stored", "link", name, "error", err)
			answer.Refused = proto.FromError(err)
		default:
			answer.Kept = true
		}
		if err := stream.Send(&linkv1.KeepRequest{Body: &linkv1.KeepRequest_Answer{Answer: answer}}); err != nil {
			return err
		}
	}
}

// errStream means that the stream has ended, so no answer can be sent.
var errStream = errors.New("the stream has ended")

// receiveBackup receives one offered backup.
func receiveBackup(stream linkv1.LinkService_KeepClient, shelf Shelf, name string, offer *linkv1.KeepOffer) error {
	upload, err := shelf.Take(name, offer.GetSum(), int64(min(offer.GetSize(), 1<<62)))
	if err != nil {
		return err
	}
	finished := false
	defer func() {
		if !finished {
			upload.Stop()
		}
	}()
	answer := &linkv1.KeepAnswer{Sum: offer.GetSum(), From: uint64(upload.Offset())}
	if stream.Send(&linkv1.KeepRequest{Body: &linkv1.KeepRequest_Answer{Answer: answer}}) != nil {
		return errStream
	}
	for uint64(upload.Offset()) < offer.GetSize() {
		response, err := stream.Recv()
		if err != nil {
			return errStream
		}
		if len(response.GetChunk()) == 0 {
			return model.Errorf(model.KindInvalid, "the provider stopped partway through its backup")
		}
		if _, err := upload.Write(response.GetChunk()); err != nil {
			return err
		}
		received := &linkv1.KeepRequest{Body: &linkv1.KeepRequest_Received{Received: uint64(upload.Offset())}}
		if stream.Send(received) != nil {
			return errStream
		}
	}
	finished = true
	return upload.Finish()
}

// Keep sends this node's backups to a consumer that stores them.
func (h *Hub) Keep(stream linkv1.LinkService_KeepServer) error {
	l, _, err := h.caller(stream.Context())
	if err != nil {
		return proto.Status(err)
	}
	if h.cfg.Backups == nil {
		return proto.Status(model.Errorf(model.KindUnavailable, "this node has no backups to send"))
	}
	l.countBackupStreams(1)
	defer l.countBackupStreams(-1)
	k := &backupSender{link: l, stream: stream, source: h.cfg.Backups, in: make(chan *linkv1.KeepRequest)}
	go k.receive() // this goroutine ends with the stream, which closes when this function returns
	return proto.Status(k.run())
}

// backupSender is the provider's end of a backup stream.
type backupSender struct {
	link   *link
	stream linkv1.LinkService_KeepServer
	source BackupSource
	in     chan *linkv1.KeepRequest
}

func (l *link) countBackupStreams(delta int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.backupStreams += delta
}

func (k *backupSender) receive() {
	defer close(k.in)
	for {
		request, err := k.stream.Recv()
		if err != nil {
			return
		}
		select {
		case k.in <- request:
		case <-k.stream.Context().Done():
			return
		}
	}
}

// next returns the consumer's next message, or nil once the stream has ended.
func (k *backupSender) next() *linkv1.KeepRequest {
	return <-k.in
}

func (k *backupSender) run() error {
	first := k.next().GetKeeping()
	if first == nil {
		return model.Errorf(model.KindInvalid, "the consumer did not say which backup it stores")
	}
	name, lastSum := k.link.cfg.Name, first.GetNewest() // the backup that the consumer has stored or refused
	if len(lastSum) > 0 {
		k.source.Sent(name, lastSum, nil)
	}
	for {
		backup, ok := k.source.Backup(name)
		if ok && !bytes.Equal(backup.Sum, lastSum) {
			err := k.send(backup) // ignores the size limit announced at the start, which may be outdated
			if errors.Is(err, errStream) {
				return nil
			}
			lastSum = backup.Sum
			k.source.Sent(name, lastSum, err)
			continue
		}
		select {
		case <-k.link.backups:
		case <-k.stream.Context().Done():
			return nil
		}
	}
}

// send offers one backup and sends the part that the consumer lacks. The error says why the
// consumer did not store it.
func (k *backupSender) send(b Backup) error {
	offer := &linkv1.KeepOffer{Sum: b.Sum, Size: uint64(b.Size)}
	if k.stream.Send(&linkv1.KeepResponse{Body: &linkv1.KeepResponse_Offer{Offer: offer}}) != nil {
		return errStream
	}
	answer := k.next().GetAnswer()
	switch {
	case answer == nil:
		return errStream
	case answer.GetRefused() != nil:
		return proto.ToError(answer.GetRefused())
	case answer.GetFrom() > uint64(b.Size):
		return model.Errorf(model.KindInvalid, "the consumer asks to resume beyond the end of the backup")
	}
	file, err := b.Open()
	if err != nil {
		return errors.Join(errStream, err) // the backup was replaced meanwhile; the consumer opens a new stream for the next one
	}
	defer file.Close()
	if _, err := file.Seek(int64(answer.GetFrom()), io.SeekStart); err != nil {
		return errors.Join(errStream, err)
	}
	return k.sendChunks(file, answer.GetFrom(), uint64(b.Size))
}

// sendChunks sends the file within the flow-control window, and waits until it is stored.
func (k *backupSender) sendChunks(file io.Reader, sent, size uint64) error {
	received := sent
	for {
		for sent < size && sent-received < backupWindow {
			chunk := make([]byte, min(backupChunk, size-sent))
			if _, err := io.ReadFull(file, chunk); err != nil {
				return errors.Join(errStream, err)
			}
			if k.stream.Send(&linkv1.KeepResponse{Body: &linkv1.KeepResponse_Chunk{Chunk: chunk}}) != nil {
				return errStream
			}
			sent += uint64(len(chunk))
		}
		request := k.next()
		if request == nil {
			return errStream
		}
		if answer := request.GetAnswer(); answer != nil {
			if answer.GetRefused() != nil {
				return proto.ToError(answer.GetRefused())
			}
			if answer.GetKept() && sent == size {
				return nil
			}
			return model.Errorf(model.KindInvalid, "the consumer confirmed a backup that it has not fully received")
		}
		if at := request.GetReceived(); at >= received && at <= sent {
			received = at
		}
	}
}

// BackupReady announces a newer backup of this node to a link's consumer. It requests the bulk
// connection if no backup stream is open.
func (h *Hub) BackupReady(name string) {
	h.mu.Lock()
	r := h.links[name]
	h.mu.Unlock()
	if r == nil {
		return
	}
	signal(r.link.backups)
	r.link.mu.Lock()
	defer r.link.mu.Unlock()
	if r.link.backupStreams == 0 && len(r.link.sessions) > 0 {
		r.link.sessions[0].post(r.link.sessions[0].backupReady)
	}
}
