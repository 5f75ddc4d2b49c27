package topologies

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
)

// Names in a network's directory.
const (
	topologyFile = "topology.yaml" // a copy of the topology file
	stateFile    = "network.json"  // allocated addresses and running processes
	nodesDir     = "nodes"         // NAME/node.yaml, the node's data, NAME/node.log
	secretsDir   = "secrets"       // NAME: password of the first administrator; NAME.USER: of a user
)

// state is what network.json holds.
type state struct {
	Network string `json:"network"`
	// Made records that Up created the directory, so Down may remove it.
	Made  bool                  `json:"made,omitempty"`
	Nodes map[string]*nodeState `json:"nodes"`
}

// nodeState is one node of a network.
type nodeState struct {
	API   string `json:"api"` // HOST:PORT
	Links string `json:"links"`
	HTTP  string `json:"http,omitempty"`
	// Ready records that the node's directory and its administrator's password exist.
	Ready bool `json:"ready,omitempty"`
	processID
	Since time.Time `json:"since,omitzero"` // when the process was started
	// Contexts are those that were created for the topology.
	Contexts []string `json:"contexts,omitempty"`
	// Cluster is the address of the cluster listener, once the node is a cluster. Members are then the
	// other members, m2 first.
	Cluster string       `json:"cluster,omitempty"`
	Members []*nodeState `json:"members,omitempty"`
}

// names returns the sorted node names.
func (s *state) names() []string {
	names := make([]string, 0, len(s.Nodes))
	for name := range s.Nodes {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// readState reads DIR/network.json.
func readState(dir string) (*state, error) {
	raw, err := os.ReadFile(filepath.Join(dir, stateFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &model.Error{
			Kind: model.KindNotFound, Detail: "there is no network in " + dir, Remedy: "`banyan topology up FILE --dir " + dir + "` makes one",
		}
	}
	s := &state{}
	if err == nil {
		err = json.Unmarshal(raw, s)
	}
	if err != nil {
		return nil, model.Errorf(model.KindCorrupt, "%s: %w", filepath.Join(dir, stateFile), err)
	}
	for name, n := range s.Nodes {
		validName := model.CheckName(name) == nil && !strings.Contains(name, ".")
		if n == nil || slices.Contains(n.Members, nil) || !validName {
			return nil, model.Errorf(model.KindCorrupt, "%s: there is something wrong about the node %q", filepath.Join(dir, stateFile), name)
		}
	}
	return s, nil
}

// write replaces DIR/network.json atomically.
func (s *state) write(dir string) error {
	raw, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Replace(filepath.Join(dir, stateFile), append(raw, '\n'), 0o600)
}

// lock keeps other programs from changing the network, and waits up to the timeout for one that is.
// It locks the directory itself, so that no lock file is left behind.
func lock(dir string, timeout time.Duration) (unlock func(), err error) {
	file, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	for until := time.Now().Add(timeout); syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil; time.Sleep(exitPollInterval) {
		if time.Now().Before(until) {
			continue
		}
		_ = file.Close() // it was only read
		return nil, &model.Error{
			Kind: model.KindConflict, Detail: "another program is changing the network in " + dir, Remedy: "wait until it has ended and try again",
		}
	}
	return func() { _ = file.Close() }, nil // closing the file releases the lock
}
