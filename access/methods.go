package access

import (
	"errors"
	"slices"
	"strings"

	"banyan/model"
)

// Who is the class of callers that a method accepts. The zero value accepts nobody.
type Who uint8

// Classes of callers.
const (
	Nobody        Who = iota
	Public            // anyone, unauthenticated: health, login, reflection
	Authenticated     // any authenticated caller, acting only on their own account
	Entitled          // callers with Right on the path in the request
	Declared          // callers with both Right and the right that the schema declares for the target
	Filtered          // any authenticated caller; the response holds only what they have Right on
	Neighbour         // the peer of a link, verified by its certificate
)

// Requirement is what a method requires of its caller.
type Requirement struct {
	Who   Who
	Right model.Right // for Entitled, Declared and Filtered
	Field string      // for Entitled and Declared: the request field that holds the path ("path"), or a fixed path ("/system")
}

func (r Requirement) check() string {
	rights := r.Right >= model.RightView && r.Right <= model.RightAdminister
	switch r.Who {
	case Public, Authenticated, Neighbour:
		if r.Right != model.RightNone || r.Field != "" {
			return "names a right or a field that its class of callers does not use"
		}
	case Entitled, Declared:
		if !rights || r.Field == "" {
			return "needs a right and the field that holds the path"
		}
	case Filtered:
		if !rights || r.Field != "" {
			return "needs a right and no field"
		}
	default:
		return "does not say which callers it accepts"
	}
	return ""
}

// Methods maps full method names, such as "/banyan.v1.Tree/Set", to their requirements. Unlisted
// methods are refused.
type Methods map[string]Requirement

// Of returns a method's requirement, or an error that names the method if it is not declared.
func (m Methods) Of(method string) (Requirement, error) {
	r, ok := m[method]
	if !ok || r.check() != "" {
		return Requirement{}, model.Errorf(model.KindDenied, "method %s is not declared, so nobody may call it", safeMethodName(method))
	}
	return r, nil
}

// Check compares the table with the served methods. Every served method must be declared, every
// declared method served, and every requirement complete. The error lists all differences.
func (m Methods) Check(served []string) error {
	var wrong []error
	for _, method := range served {
		if _, ok := m[method]; !ok {
			wrong = append(wrong, model.Errorf(model.KindInvalid, "%s is served and not declared", safeMethodName(method)))
		}
	}
	for method, r := range m {
		if !slices.Contains(served, method) {
			wrong = append(wrong, model.Errorf(model.KindInvalid, "%s is declared and not served", safeMethodName(method)))
		}
		if text := r.check(); text != "" {
			wrong = append(wrong, model.Errorf(model.KindInvalid, "%s %s", safeMethodName(method), text))
		}
	}
	slices.SortFunc(wrong, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errors.Join(wrong...)
}

// safeMethodName returns a method name that is safe to put in a message. Callers can send any text as
// the name.
func safeMethodName(method string) string {
	service, name, ok := strings.Cut(strings.TrimPrefix(method, "/"), "/")
	wellFormed := ok && method[0] == '/'
	if wellFormed && model.CheckName(service) == nil && model.CheckName(name) == nil {
		return method
	}
	return safeName(method)
}
