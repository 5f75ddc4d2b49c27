package releases

import (
	_ "embed"
	"slices"
	"strings"
	"sync"
)

// variablesFile has a line "RELEASE KIND PROFILE VARIABLE..." for the variables that a release has added
// to a kind of context. PROFILE is the shipped profile that declares them, or "-" if the kind does.
// `make gen` appends those of the current release, and removes no line.
//
//go:embed variables.txt
var variablesFile string

// NoProfile stands for the profile of a variable that its kind declares.
const NoProfile = "-"

// Variable is a variable that the program declares, as opposed to a user or a sender.
type Variable struct{ Kind, Profile, Name string }

// Release returns the first release with the variable, or zero if the program does not declare it.
func (v Variable) Release() Release { return variables()[v] }

var variables = sync.OnceValue(func() map[Variable]Release {
	all := map[Variable]Release{}
	for line := range strings.Lines(variablesFile) {
		fields := strings.Fields(line)
		release, _ := Parse(fields[0]) // a test reads the file
		for _, name := range fields[3:] {
			all[Variable{Kind: fields[1], Profile: fields[2], Name: name}] = release
		}
	}
	return all
})

// MayBeNew reports whether any release after the first with alerts has added a variable to contexts of a
// kind. It is a quick test before OfVariable.
func MayBeNew(kind, name string) bool { return laterVariables()[Variable{Kind: kind, Name: name}] }

var laterVariables = sync.OnceValue(func() map[Variable]bool {
	later := map[Variable]bool{}
	for v, release := range variables() {
		if release > v020 {
			later[Variable{Kind: v.Kind, Name: v.Name}] = true
		}
	}
	return later
})

// Device holds what determines the variables of a device and of the contexts below it.
type Device struct {
	Kind     string
	Profiles []string // those that it names, or reports to use
}

// OfVariable returns the release since which a context of a kind has a variable, or zero if the program
// does not declare it. The context is the device or lies below it; otherwise the device is zero.
func OfVariable(kind, name string, device Device) Release {
	if release := (Variable{kind, NoProfile, name}).Release(); release != 0 {
		return release
	}
	if len(device.Profiles) > 0 {
		return firstIn(device.Profiles, kind, name)
	}

	for i := range table {
		detected := &table[i]
		if !slices.Contains(detected.Kinds, device.Kind) {
			continue
		}
		if release := firstIn(detected.Profiles, kind, name); release != 0 {
			return max(release, detected.Release)
		}
	}
	return 0
}

// firstIn returns the first release in which any of some profiles has a variable, or zero.
func firstIn(profiles []string, kind, name string) (first Release) {
	for _, profile := range profiles {
		release := Variable{kind, profile, name}.Release()
		if release != 0 && (first == 0 || release < first) {
			first = release
		}
	}
	return first
}
