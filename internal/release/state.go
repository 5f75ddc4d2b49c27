package release

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"banyan/internal/release/formats"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
)

// Folder is where a node stores its downloaded programs. The version that the system has installed reads
// it at each start, however old it is, so its layout is only ever extended.
type Folder string

// FolderIn returns the folder of a data directory.
func FolderIn(data string) Folder { return Folder(filepath.Join(data, "upgrades")) }

// Path returns the path of something in the folder.
func (f Folder) Path(names ...string) string {
	return filepath.Join(append([]string{string(f)}, names...)...)
}

const stateFile = "state.json"

// State says which program is to run.
type State struct {
	Current string   `json:"current,omitempty"` // the version that has passed its trial
	Trial   *Trial   `json:"trial,omitempty"`
	Failed  *Failure `json:"failed,omitempty"`
}

// Trial is the probation period of a newly installed version, which is rolled back if it fails.
type Trial struct {
	Version string      `json:"version"`
	Rollout string      `json:"rollout"`
	Starts  int         `json:"starts"` // how many starts did not end with an orderly stop
	Roles   []string    `json:"roles"`  // the roles of the links that were up before the upgrade
	Formats formats.Set `json:"formats"`
	Ended   string      `json:"ended,omitempty"` // how the last start ended, if the service was stopped with it
}

// Failure is the last trial that was rolled back.
type Failure struct {
	Rollout string `json:"rollout"`
	Cause   string `json:"cause"`
}

// Load returns the zero State if nothing was ever installed.
func (f Folder) Load() (s State, err error) {
	raw, err := os.ReadFile(f.Path(stateFile))
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		err = json.Unmarshal(raw, &s)
	}
	if err != nil {
		return State{}, model.Errorf(model.KindCorrupt, "%s cannot be read: %w", f.Path(stateFile), err)
	}
	return s, nil
}

// Save stores a state atomically, and then deletes the programs that it does not name.
func (f Folder) Save(s State) error {
	raw, err := json.Marshal(s)
	if err != nil {
		return err
	}
	if err := atomicfile.Replace(f.Path(stateFile), raw, 0o600); err != nil {
		return err
	}
	f.Prune(s)
	return nil
}

// Prune deletes the programs that a state does not name. What it cannot delete is left for the next time.
func (f Folder) Prune(s State) {
	versions, _ := os.ReadDir(f.Path(programsFolder))
	for _, v := range versions {
		onTrial := s.Trial != nil && v.Name() == s.Trial.Version
		if !onTrial && v.Name() != s.Current {
			_ = os.RemoveAll(f.Path(programsFolder, v.Name()))
		}
	}
}

// Host is the interface from a node to the program that runs it, for upgrades and remote support.
type Host struct {
	// Refusal says why the node cannot be upgraded here, and Problem why it does not run its downloaded version.
	Refusal, Problem string
	// Restart stops the node, and causes the program that the State names to be started.
	Restart func()
	// CheckRestart returns an error if the node would not start again.
	CheckRestart func() error

	// The remaining fields are set during a trial only. The node calls Report every second, and restarts on
	// a signal from Ended.
	Trial  *Trial
	Report func(linked bool)
	Ended  <-chan os.Signal
}
