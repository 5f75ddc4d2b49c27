package sourcetest

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"banyan/internal/testing/needs"
)

// exportedMutex matches the declaration of an exported field or variable that is a mutex.
var exportedMutex = regexp.MustCompile(`(?m)^(?:\t+|var )([A-Z]\w*) +\*?sync\.(?:RW)?Mutex\b`)

// TestNoMutexIsExported: what a mutex guards can be checked only if all who take it are in one package.
func TestNoMutexIsExported(t *testing.T) {
	needs.Time(t)
	for _, file := range readModule(t) {
		if file.test {
			continue
		}
		source, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file.path)))
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range exportedMutex.FindAllSubmatch(source, -1) {
			t.Errorf("%s exports the mutex %s: add a method that takes it instead", file.path, match[1])
		}
	}
}
