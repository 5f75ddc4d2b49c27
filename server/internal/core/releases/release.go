package releases

import (
	"fmt"

	"banyan/model"
)

// Release is a version of the program without its suffix, such as 0.5.0. A later release is greater.
// The zero value is none.
type Release int

// The parts of a release, each of which is below 1,000.
const (
	patch Release = 1
	minor         = 1000 * patch
	major         = 1000 * minor
)

const (
	// Current is the release that this program is, or will become. It equals the file VERSION.
	Current = 7 * minor
	// Previous is the release before, with which a node works fully over links and in a cluster.
	Previous = 6 * minor
)

// Format6 is the first release that reads segments of history, compressed last values, the log of
// cursors and the log of changes.
const Format6 = 6 * minor

// Format7 is the first release that stores the past of rotas, and shows the events of removed devices at their
// last paths.
const Format7 = 7 * minor

// Parse reads a release such as "0.5.0".
func Parse(text string) (Release, error) {
	var a, b, c Release
	_, err := fmt.Sscanf(text, "%d.%d.%d", &a, &b, &c)
	r := a*major + b*minor + c*patch
	if err != nil || r <= 0 || r.String() != text {
		return 0, model.Errorf(model.KindInvalid, "%q is not a release, which is three numbers such as 1.2.0", text)
	}
	return r, nil
}

func (r Release) String() string {
	return fmt.Sprintf("%d.%d.%d", r/major, r%major/minor, r%minor)
}

// MarshalText writes the release as String does.
func (r Release) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText reads the release as Parse does.
func (r *Release) UnmarshalText(text []byte) (err error) {
	*r, err = Parse(string(text))
	return err
}
