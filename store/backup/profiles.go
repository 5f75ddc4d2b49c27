package backup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"banyan/model"
)

// maxProfiles is the maximum number of profiles that a node loads and a backup includes.
const maxProfiles = 1000

// profiles returns the profiles that the node uses: files, and symbolic links to files, which are
// common in configuration folders. Unusable ones are skipped and reported, because a backup without
// them is better than none.
func (s *Source) profiles() []partSource {
	entries, err := os.ReadDir(filepath.Join(s.Dir, profileDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.leaveOut(profileDir, err)
	}
	var found []partSource
	for _, entry := range entries {
		name := profileDir + "/" + entry.Name()
		if checkName(name) != nil {
			continue // not the name of a profile
		}
		if len(found) == maxProfiles {
			s.leaveOut(name, model.Errorf(model.KindExhausted, "there are more than %d profiles", maxProfiles))
			break
		}
		content, err := profileAt(filepath.Join(s.Dir, filepath.FromSlash(name)))
		if err != nil {
			s.leaveOut(name, err)
			continue
		}
		found = append(found, partSource{name: name, bytes: content})
	}
	return found
}

func (s *Source) leaveOut(name string, why error) {
	if s.LeftOut != nil {
		s.LeftOut(name, why)
	}
}

// profileAt reads a regular file, or a link to one. Opening anything else, such as a FIFO, could
// block.
func profileAt(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, model.Errorf(model.KindInvalid, "it is no file")
	}
	return readSmall(path, maxPartBytes(profileDir+"/"))
}
