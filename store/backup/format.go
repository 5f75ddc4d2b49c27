package backup

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"banyan/model"
	"banyan/store"
)

// A backup is a plain header line followed by an age file (X25519). That contains a gzipped tar
// archive: the manifest, then the parts in the manifest's order. The manifest repeats the header,
// so that a modified header is detected.
const (
	magic          = "banyan-backup "
	maxHeaderBytes = 4 << 10
	maxManifest    = 1 << 20 // without the entries of block files
	maxParts       = 4096    // likewise
)

// The versions of the format. A backup uses the lowest version that can hold it. A program that does
// not know block files can then read every backup without them, and refuses the others by their
// first line.
const (
	formatPlain  = 1
	formatBlocks = 2
)

// Header identifies a backup. It is not encrypted, and is authenticated only by decrypting the
// backup.
type Header struct {
	Node      model.NodeID   `json:"node"`
	Name      string         `json:"name"`
	Made      model.Time     `json:"made"`
	Revision  model.Revision `json:"revision"` // the last one included
	Change    uint64         `json:"change"`   // the last change number of the node's own contexts
	Contexts  int            `json:"contexts"`
	Bytes     int64          `json:"bytes"`     // size of all parts, before compression and encryption
	Program   string         `json:"program"`   // version of the program that made it
	Recipient string         `json:"recipient"` // public half of the recovery key
	// BlockFiles and BlockBytes are the number and the size of history's block files. Bytes includes them.
	BlockFiles int   `json:"block_files,omitempty"`
	BlockBytes int64 `json:"block_bytes,omitempty"`
}

// Manifest lists a backup's contents. It is in the encrypted part.
type Manifest struct {
	Header
	Front    Sum             `json:"front"` // digest of the exact header line
	Chain    model.Chain     `json:"chain"` // epochs with their first revisions
	Restores []store.Restore `json:"restores,omitempty"`
	Parts    []Part          `json:"parts"`
	// AuditProblem says where the audit log was broken when the backup was made.
	AuditProblem string `json:"audit_problem,omitempty"`
	// HistoryProblem names the block files that were missing or damaged then.
	HistoryProblem string `json:"history_problem,omitempty"`
}

// Part is one file of a backup. Name is its path in the node's directory, with forward slashes.
type Part struct {
	Name string `json:"name"`
	Size int64  `json:"size"`
	Sum  Sum    `json:"sha256"`
}

// Sum is a SHA-256.
type Sum [sha256.Size]byte

// String is 64 hexadecimal digits.
func (s Sum) String() string { return hex.EncodeToString(s[:]) }

// MarshalText is String.
func (s Sum) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText reads 64 hexadecimal digits.
func (s *Sum) UnmarshalText(text []byte) error {
	if len(text) != hex.EncodedLen(len(s)) {
		return errors.New("a SHA-256 has 64 hexadecimal digits")
	}
	_, err := hex.Decode(s[:], text)
	return err
}

// The parts of every backup, and the folder of the optional profiles.
const (
	partRoot     = "root.pem"
	partSecret   = "secret.key"
	partConfig   = "node.yaml"
	partDatabase = "node.db"
	profileDir   = "profiles"
)

// eventDirs are the folders of the event logs, whose files are numbered.
var eventDirs = []string{"alerts", "events"}

var eventFile = regexp.MustCompile(`^(alerts|events)/[0-9]{8}\.db$`)

var required = []string{partRoot, partSecret, partConfig, partDatabase}

// maxPartBytes is the size limit of a part. Databases are in effect limited only by the disk.
func maxPartBytes(name string) int64 {
	switch {
	case name == partDatabase, name == partHistory, eventFile.MatchString(name), blockFile.MatchString(name):
		return 1 << 42
	case strings.HasPrefix(name, profileDir+"/"):
		return 1 << 20
	}
	return 64 << 10
}

// checkName refuses a part that does not belong in a node's directory. The name becomes a file
// path, and is untrusted input from the backup.
func checkName(name string) error {
	history := name == partHistory || blockFile.MatchString(name)
	if slices.Contains(required, name) || history || eventFile.MatchString(name) {
		return nil
	}
	file, profile := strings.CutPrefix(name, profileDir+"/")
	visibleYAML := strings.HasSuffix(file, ".yaml") && !strings.HasPrefix(file, ".")
	if profile && visibleYAML && model.CheckSegment(file) == nil {
		return nil
	}
	return damaged("it holds a part " + strconv.QuoteToASCII(name[:min(len(name), 64)]) + ", which no node has")
}

func (h *Header) check() error {
	switch {
	case h.Node.IsZero() || h.Made == 0 || h.Revision.IsZero():
		return damaged("its header does not say whose it is and of when")
	case model.CheckName(h.Name) != nil:
		return damaged("its header has a name that no node has")
	case CheckRecipient(h.Recipient) != nil:
		return damaged("its header does not say whose key opens it")
	case h.Bytes < 0 || h.Contexts < 0 || len(h.Program) > 128:
		return damaged("its header has numbers that cannot be")
	case h.BlockFiles < 0, h.BlockFiles > maxBlockFiles, h.BlockBytes < 0, h.BlockBytes > h.Bytes:
		return damaged("its header has an impossible number or size of block files")
	}
	return nil
}

// format returns the version of the format that a backup needs.
func (h *Header) format() uint64 {
	if h.BlockFiles > 0 {
		return formatBlocks
	}
	return formatPlain
}

func (m *Manifest) check() error {
	if err := m.Header.check(); err != nil {
		return err
	}
	if m.Chain.Validate() != nil || m.Chain.Last().Epoch != m.Revision.Epoch || len(m.Restores) > store.MostRestores {
		return damaged("its manifest has epochs that do not follow each other")
	}
	seen, total := map[string]bool{}, int64(0)
	for _, p := range m.Parts {
		if err := checkName(p.Name); err != nil {
			return err
		}
		if seen[p.Name] || p.Size < 0 || p.Size > maxPartBytes(p.Name) {
			return damaged("its manifest has a part twice, or one that is too large")
		}
		seen[p.Name] = true
		total += p.Size
	}

	for _, name := range required {
		if !seen[name] {
			return damaged("it holds no " + name)
		}
	}
	if len(m.Parts) > maxParts+m.BlockFiles || total != m.Bytes {
		return damaged("its manifest does not count what it lists")
	}
	return m.checkBlocks()
}

// line encodes the header line.
func (h *Header) line() ([]byte, error) {
	encoded, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}
	line := fmt.Appendf(nil, "%s%d %s\n", magic, h.format(), encoded)
	if len(line) > maxHeaderBytes {
		return nil, model.Errorf(model.KindInternal, "the header of a backup has %d bytes", len(line))
	}
	return line, nil
}

// readHeader reads the header line, and leaves from at the encrypted part.
func readHeader(from *bufio.Reader) (h Header, front Sum, err error) {
	line, err := readLine(from)
	front = sha256.Sum256(append(line, '\n'))
	text, hasMagic := bytes.CutPrefix(line, []byte(magic))
	if !hasMagic {
		if len(line) == 0 && err != nil {
			return h, front, damaged("it is empty")
		}
		return h, front, &model.Error{Kind: model.KindInvalid, Detail: "this is not a backup of a node", Remedy: "give a file that `banyan backup` made"}
	}
	if err != nil {
		return h, front, damaged("it is cut off in its header")
	}

	number, encoded, _ := bytes.Cut(text, []byte(" "))
	version, err := strconv.ParseUint(string(number), 10, 16)
	switch {
	case err != nil || version == 0:
		return h, front, damaged("its header cannot be read")
	case version > formatBlocks:
		return h, front, &model.Error{
			Kind: model.KindUnsupported, Detail: fmt.Sprintf("the backup has the form %d, this version knows forms up to %d", version, formatBlocks),
			Remedy: "use the version of the program that made it, or a newer one",
		}
	}
	if err := json.Unmarshal(encoded, &h); err != nil || version != h.format() {
		return h, front, damaged("its header cannot be read")
	}
	return h, front, h.check()
}

// readLine reads a line of at most maxHeaderBytes.
func readLine(from *bufio.Reader) ([]byte, error) {
	var line []byte
	for len(line) < maxHeaderBytes {
		b, err := from.ReadByte()
		if err != nil {
			return line, err
		}
		if b == '\n' {
			return line, nil
		}
		line = append(line, b)
	}
	return line, io.ErrShortBuffer
}

func damaged(detail string) *model.Error {
	return &model.Error{Kind: model.KindCorrupt, Detail: "the backup is damaged: " + detail, Remedy: "use another copy of it, or another backup"}
}
