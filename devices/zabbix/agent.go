package zabbix

import (
	"bytes"
	"compress/zlib"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"

	"banyan/devices"
	"banyan/internal/net/egress"
	"banyan/internal/text/charset"
	"banyan/model"
)

// A message is the signature, a byte of flags, the length of the data, their length before
// compression, and the data. The lengths are little-endian, of 4 bytes or with flagLarge of 8.
const (
	signature      = "ZBXD"
	flagProtocol   = 1
	flagCompressed = 2
	flagLarge      = 4

	maxReply = 4 << 20
)

// refusal says why one key has no value, although the agent itself works.
type refusal struct {
	reason model.Reason
	text   string
}

func (r *refusal) Error() string { return r.text }

var errNoReply = errors.New("the agent closed the connection without a reply: check that its Server lists this node, and that TLSAccept fits the setting tls")

// agent sends requests to one agent.
type agent struct {
	encoding charset.Encoding // of its replies
	address  string
	tls      *tls.Config // nil for plain TCP
	commands []string    // the keys that may run commands
}

// get requests one key. Every request passes here with its final text, so no profile, macro or
// discovered value can get around the rule for commands.
func (a *agent) get(ctx context.Context, text string) (string, error) {
	k, err := parseKey(text)
	if err != nil {
		return "", &refusal{model.ReasonFailed, err.Error()}
	}
	if k.runsCommand() && !slices.Contains(a.commands, text) {
		return "", &refusal{model.ReasonNotSet, "it runs a command, and is not in " + settingCommands}
	}
	socket, err := egress.Dial(ctx, "tcp", a.address)
	if err != nil {
		return "", devices.NetworkError("connecting to "+a.address, err)
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { socket.Close() })()
	reply, err := a.exchange(socket, text)
	if err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}
	return reply, devices.NetworkError("asking "+a.address, err)
}

func (a *agent) exchange(conn net.Conn, key string) (string, error) {
	if a.tls != nil {
		conn = tls.Client(conn, a.tls)
	}
	if _, err := conn.Write(frame(key)); err != nil {
		return "", closedEarly(err)
	}
	return decodeReply(conn)
}

func closedEarly(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) {
		return errNoReply
	}
	return err
}

func frame(data string) []byte {
	return append(binary.LittleEndian.AppendUint64(append([]byte(signature), flagProtocol), uint64(len(data))), data...)
}

// decodeReply reads one message. Its memory grows with what arrives, not with what the header says.
func decodeReply(r io.Reader) (string, error) {
	size, plain, compressed, err := decodeHeader(r)
	if err != nil {
		return "", err
	}
	data, err := io.ReadAll(io.LimitReader(r, int64(size)))
	if err != nil {
		return "", err
	}
	if uint64(len(data)) < size {
		return "", fmt.Errorf("the reply ends after %d of its %d bytes", len(data), size)
	}
	if compressed {
		z, err := zlib.NewReader(bytes.NewReader(data))
		if err == nil {
			data, err = io.ReadAll(io.LimitReader(z, int64(plain)+1))
		}
		if err != nil || uint64(len(data)) != plain {
			return "", fmt.Errorf("the data after the reply's header do not decompress to its %d bytes", plain)
		}
	}
	switch word, reason, _ := strings.Cut(string(data), "\x00"); {
	case word == "ZBX_NOTSUPPORTED" && strings.HasPrefix(reason, "Timeout "): // the host has the value, so its checks still apply
		return "", &refusal{model.ReasonFailed, reason}
	case word == "ZBX_NOTSUPPORTED":
		return "", &refusal{model.ReasonUnsupported, strings.TrimSuffix("not supported: "+reason, ": ")}
	case word == "ZBX_ERROR":
		return "", &refusal{model.ReasonFailed, strings.TrimSuffix("agent error: "+reason, ": ")}
	}
	return string(data), nil
}

func decodeHeader(r io.Reader) (size, plain uint64, compressed bool, err error) {
	var head [21]byte
	n, err := io.ReadFull(r, head[:13])
	flags := head[4]
	switch {
	case n == 0:
		return 0, 0, false, closedEarly(err)
	case !strings.HasPrefix(signature, string(head[:min(n, 4)])):
		return 0, 0, false, fmt.Errorf("byte 1 of the reply: it begins with %q instead of %s, so this is no Zabbix agent", head[:n], signature)
	case err == nil && flags&^(flagCompressed|flagLarge) != flagProtocol:
		return 0, 0, false, fmt.Errorf("byte 5 of the reply: unknown flags %#x", flags)
	}
	size = uint64(binary.LittleEndian.Uint32(head[5:]))
	plain = uint64(binary.LittleEndian.Uint32(head[9:]))
	if err == nil && flags&flagLarge != 0 {
		var more int
		more, err = io.ReadFull(r, head[13:])
		n += more
		size = binary.LittleEndian.Uint64(head[5:])
		plain = binary.LittleEndian.Uint64(head[13:])
	}
	if err != nil {
		return 0, 0, false, fmt.Errorf("the reply ends after %d bytes of its header", n)
	}
	if compressed = flags&flagCompressed != 0; !compressed {
		plain = size
	}
	if max(size, plain) > maxReply {
		return 0, 0, false, fmt.Errorf("byte 6 of the reply: it announces %d bytes, the limit is %d", max(size, plain), maxReply)
	}
	return size, plain, compressed, nil
}
