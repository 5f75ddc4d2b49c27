package failover

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/pki"

	"github.com/hashicorp/raft"
)

// Files of a member. Folder lies in the node's directory, and the others in Folder.
const (
	Folder         = "cluster"
	identityFile   = "member.json"
	rosterFile     = "roster.json"
	logFile        = "raft.db"
	incomingFolder = "incoming"   // a snapshot that is being received
	scratchFolder  = "scratch"    // copies on their way; emptied at each start
	recoveringFile = "recovering" // Recover has begun, so the files may differ from the cluster's
)

// Limits of a cluster.
const (
	MaxMembers = 7
	MaxVoters  = 5
)

// format is the version of the entries and messages that this program understands. A leader uses
// only what Roster.Format has, which rises once all members are upgraded.
const format = 1

// Member is one server of a cluster.
type Member struct {
	Name    string   `json:"name"`
	Number  int      `json:"number"`  // never reused, unlike the name
	Key     string   `json:"key"`     // its Ed25519 public key, in hexadecimal
	Address string   `json:"address"` // where other members reach it
	API     string   `json:"api"`     // where clients reach it
	Links   string   `json:"links"`   // where peers reach it
	Hosts   []string `json:"hosts,omitempty"`
	Standby bool     `json:"standby,omitempty"` // it is not to vote
	Joining bool     `json:"joining,omitempty"` // it has never caught up
	Leaving bool     `json:"leaving,omitempty"`
}

func (m *Member) id() raft.ServerID { return raft.ServerID(m.Name + "#" + strconv.Itoa(m.Number)) }

// Validate checks the administrator's input.
func (m *Member) Validate() error {
	if err := model.CheckName(m.Name); err != nil {
		return model.Errorf(model.KindInvalid, "the member's name: %w", err)
	}
	hosts := slices.Clone(m.Hosts)
	for _, address := range []string{m.Address, m.API, m.Links} {
		host, port, err := net.SplitHostPort(address)
		number, _ := strconv.ParseUint(port, 10, 16)
		ip, _ := netip.ParseAddr(host)
		reachableHost := host != "" && !ip.IsUnspecified()
		if err != nil || number == 0 || !reachableHost {
			return model.Errorf(model.KindInvalid, "%q is not a HOST:PORT that other machines can connect to", address)
		}
		hosts = append(hosts, host)
	}
	if len(m.Hosts) > maxHosts {
		return model.Errorf(model.KindInvalid, "a member has at most %d host names, not %d", maxHosts, len(m.Hosts))
	}
	for _, host := range hosts {
		if err := pki.CheckHost(host); err != nil {
			return err
		}
	}
	return nil
}

const maxHosts = 4

// Roster lists the members. It is replicated through the log, and also spread by gossip, so that a
// member that was away can recognize a leader who joined meanwhile.
type Roster struct {
	Index       uint64        `json:"index"`    // index of the entry that committed it
	Format      int           `json:"format"`   // the format that every member must understand
	Timeout     time.Duration `json:"timeout"`  // time without a heartbeat before an election
	Numbered    int           `json:"numbered"` // the highest Member.Number ever assigned
	Members     []Member      `json:"members"`  // the oldest first
	Invitations []invitation  `json:"invitations,omitempty"`
	// Files are small files of the node's directory that every member has, by name.
	Files map[string][]byte `json:"files"`
}

func (r *Roster) clone() *Roster {
	c := *r
	c.Members = slices.Clone(r.Members)
	c.Invitations = slices.Clone(r.Invitations)
	c.Files = maps.Clone(r.Files)
	return &c
}

func (r *Roster) find(is func(*Member) bool) *Member {
	for i := range r.Members {
		if is(&r.Members[i]) {
			return &r.Members[i]
		}
	}
	return nil
}

func (r *Roster) byKey(key string) *Member {
	return r.find(func(m *Member) bool { return m.Key == key })
}

func (r *Roster) byID(id raft.ServerID) *Member {
	return r.find(func(m *Member) bool { return m.id() == id })
}

func (r *Roster) named(name string) (*Member, error) {
	if m := r.find(func(m *Member) bool { return m.Name == name }); m != nil {
		return m, nil
	}
	return nil, &model.Error{Kind: model.KindNotFound, Detail: "the cluster has no member " + strconv.Quote(name), Remedy: "`banyan cluster status` lists them"}
}

// writeFiles puts the shared files into a node's directory.
func (r *Roster) writeFiles(dir string) error {
	for name, content := range r.Files {
		if !filepath.IsLocal(name) {
			return model.Errorf(model.KindCorrupt, "the roster names the file %q", name)
		}
		file := filepath.Join(dir, name)
		if have, err := os.ReadFile(file); err == nil && bytes.Equal(have, content) {
			continue
		}
		if err := atomicfile.Replace(file, content, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// identity is a member's private key and listen address, which are not replicated.
type identity struct {
	Listen string             `json:"listen"`
	Key    ed25519.PrivateKey `json:"key"`
}

func newIdentity(listen string) identity {
	_, key, _ := ed25519.GenerateKey(nil) // the system's random source never fails
	return identity{Listen: listen, Key: key}
}

func (i *identity) public() string { return hex.EncodeToString(i.Key[ed25519.SeedSize:]) }

// IsMember reports whether a node's directory belongs to a cluster.
func IsMember(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, Folder))
	return !errors.Is(err, fs.ErrNotExist)
}

// loadMembership reads the identity and the roster in a node's directory.
func loadMembership(dir string) (self identity, roster *Roster, err error) {
	if !IsMember(dir) {
		return self, nil, model.Errorf(model.KindNotFound, "%s is not the directory of a cluster member", dir)
	}
	roster = &Roster{}
	err = errors.Join(loadJSON(filepath.Join(dir, Folder, identityFile), &self), loadJSON(filepath.Join(dir, Folder, rosterFile), roster))
	switch {
	case err != nil:
	case len(self.Key) != ed25519.PrivateKeySize:
		err = model.Errorf(model.KindCorrupt, "the key in %s is damaged", filepath.Join(dir, Folder, identityFile))
	case roster.Format > format:
		err = errTooOld
	}
	return self, roster, err
}

var errTooOld = &model.Error{
	Kind: model.KindUnsupported, Detail: "the cluster uses a format that this version of banyan does not know", Remedy: "upgrade this member",
}

func loadJSON(file string, into any) error {
	raw, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(raw, into); err != nil {
		return model.Errorf(model.KindCorrupt, "%s is damaged: %w", file, err)
	}
	return nil
}

func saveJSON(file string, value any) error {
	raw, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Replace(file, append(raw, '\n'), 0o600)
}

// createFolder atomically turns a node's directory into a member's. fill adds further files.
func createFolder(dir string, self identity, roster *Roster, fill func(folder string) error) error {
	folder := filepath.Join(dir, Folder+".new")
	if err := os.RemoveAll(folder); err != nil {
		return err
	}
	if err := atomicfile.MakeDirs(folder, 0o700); err != nil {
		return err
	}
	err := saveJSON(filepath.Join(folder, identityFile), self)
	if err == nil {
		err = saveJSON(filepath.Join(folder, rosterFile), roster)
	}
	if err == nil {
		err = fill(folder) // it may write outside the folder
	}
	if err == nil {
		err = os.Rename(folder, filepath.Join(dir, Folder))
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(folder))
	}
	return atomicfile.SyncDir(dir)
}

// removeFolder atomically turns a member's directory into a single node's.
func removeFolder(dir string) error {
	if err := removeMarker(dir); err != nil { // first: a member that starts writes it again
		return err
	}
	old := filepath.Join(dir, Folder+".old")
	if err := os.RemoveAll(old); err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(dir, Folder), old); err != nil {
		return err
	}
	if err := atomicfile.SyncDir(dir); err != nil {
		return err
	}
	return os.RemoveAll(old)
}
