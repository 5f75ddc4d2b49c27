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

// The releases are not exported, so that modules ask about a change instead of comparing them.
const (
	v010 = 1 * minor
	v020 = 2 * minor
	v030 = 3 * minor
	v040 = 4 * minor
	v050 = 5 * minor
	v060 = 6 * minor
	v070 = 7 * minor

	// Current is the release that this program is, or will become. It equals the file VERSION.
	Current = v070
)

// all lists the releases in order.
var all = []Release{v010, v020, v030, v040, v050, v060, v070}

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

// previous returns the release before r.
func (r Release) previous() (before Release) {
	for _, other := range all {
		if other < r {
			before = other
		}
	}
	return before
}
