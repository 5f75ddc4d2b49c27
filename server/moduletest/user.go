package moduletest

import (
	"fmt"
	"strings"

	"banyan/access"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// User sends requests through the router, also after a restart. A request that is refused fails the
// test, unless Refused has announced it. Addresses are written PATH:NAME, and settings and arguments
// NAME=TEXT, as on the command line.
type User struct {
	Principal access.Principal

	node    *Node
	refusal *refusal // nil if requests must succeed
}

type refusal struct {
	kind model.ErrorKind
	text string
}

// Admin returns a user with all rights.
func (n *Node) Admin() User { return n.As(adminName) }

// As returns a user that exists.
func (n *Node) As(name string) User { return User{Principal: auth.Principal(name, n.Name), node: n} }

// AddUser creates a user with rules such as "/tasks/**,configure".
func (n *Node) AddUser(name string, rules ...string) User {
	n.t.Helper()
	n.Admin().Create(userPath(name), controller.KindUser, auth.SettingRules+"=pattern,right\n"+strings.Join(rules, "\n"))
	return n.As(name)
}

func userPath(name string) string { return controller.UsersPath.String() + "/" + name }

// Refused returns the same user, whose requests must fail with an error of this kind that contains text.
func (u User) Refused(kind model.ErrorKind, text string) User {
	u.refusal = &refusal{kind, text}
	return u
}

// Create creates a context.
func (u User) Create(path, kind string, settings ...string) {
	u.node.t.Helper()
	types := map[string]model.Type{}
	if declared, known := u.node.Kinds[kind]; known {
		for _, setting := range declared.Schema.Settings {
			types[setting.Name] = setting.Type
		}
	}
	u.Execute(router.Request{Op: controller.OpCreate, Path: model.MustPath(path), Kind: kind, Arguments: u.parse(types, settings)})
}

// Set sets a setting or a writable variable.
func (u User) Set(address, text string) {
	u.node.t.Helper()
	at := u.address(address)
	types := map[string]model.Type{}
	if c, there := u.node.Tree.Lookup(at.Path); there {
		if entry, known := router.Settable(c.Schema, at.Name); known {
			types[at.Name] = entry.Typ
		}
	}
	value := u.parse(types, []string{at.Name + "=" + text})[0].Value
	u.Execute(router.Request{Op: controller.OpSet, Path: at.Path, Name: at.Name, Value: value})
}

// Call calls a function and returns its results.
func (u User) Call(address string, arguments ...string) controller.Arguments {
	u.node.t.Helper()
	at := u.address(address)
	types := map[string]model.Type{}
	if c, there := u.node.Tree.Lookup(at.Path); there {
		if function := u.node.Router.Function(&c, at.Name); function != nil {
			for _, parameter := range function.Parameters {
				types[parameter.Name] = parameter.Type
			}
		}
	}
	response := u.Execute(router.Request{Op: controller.OpCall, Path: at.Path, Name: at.Name, Arguments: u.parse(types, arguments)})
	return controller.ArgumentsOf(response.Results)
}

// Remove removes a context with all below it.
func (u User) Remove(path string) {
	u.node.t.Helper()
	u.Execute(router.Request{Op: controller.OpRemove, Path: model.MustPath(path), Below: true})
}

// Execute sends any request.
func (u User) Execute(q router.Request) router.Response {
	u.node.t.Helper()
	response, err := u.node.Router.Execute(u.node.t.Context(), u.Principal, q)
	u.judge(fmt.Sprint(q.Op, " ", model.Address{Path: q.Path, Name: q.Name}), err)
	return response
}

// Read returns a setting or a variable, if the user may see it. A secret has no value.
func (u User) Read(address string) model.Sample {
	u.node.t.Helper()
	sample, err := u.read(u.address(address))
	u.judge("read "+address, err)
	return sample
}

// Await waits until a setting or a variable has a good value with this text.
func (u User) Await(address, want string) {
	u.node.t.Helper()
	at := u.address(address)
	waittest.Eventually(u.node.t, func() error {
		sample, err := u.read(at)
		if err == nil && (sample.Quality.Level != model.Good || sample.Value.String() != want) {
			return fmt.Errorf("%s is %q (%s), want %q", address, sample.Value, sample.Quality, want)
		}
		return err
	})
}

// read asks the authorizer what the API asks it.
func (u User) read(at model.Address) (model.Sample, error) {
	r := u.node.Router
	c, err := r.Look(u.Principal, "read", at)
	if err != nil {
		return model.Sample{}, err
	}
	entry, known := router.Settable(c.Schema, at.Name)
	reading, there := u.node.Tree.Read(at)
	if !known || !there {
		return model.Sample{}, access.NotFound("read", at)
	}
	reading.Sample.Value = r.ShownAt(u.Principal, at, reading.Sample.Value)
	return reading.Sample, r.Decide(u.Principal, entry.Entity(&c, at.Name), model.RightView, false).Err("read", at)
}

// judge fails the test unless a request ended as expected.
func (u User) judge(request string, err error) {
	t, want := u.node.t, u.refusal
	t.Helper()
	switch {
	case want == nil && err != nil:
		t.Fatalf("%s: %v", request, err)
	case want == nil:
	case err == nil:
		t.Errorf("%s succeeded, want an error of kind %s with %q", request, want.kind, want.text)
	case model.KindOf(err) != want.kind || !strings.Contains(err.Error(), want.text):
		t.Errorf("%s: got %s: %v; want %s with %q", request, model.KindOf(err), err, want.kind, want.text)
	}
}

func (u User) address(text string) model.Address {
	u.node.t.Helper()
	at, err := model.ParseAddress(text)
	u.node.check(err)
	return at
}

// parse converts pairs NAME=TEXT. A name without a type stays text, for the router to refuse.
func (u User) parse(types map[string]model.Type, pairs []string) (arguments []model.Argument) {
	u.node.t.Helper()
	for _, pair := range pairs {
		name, text, _ := strings.Cut(pair, "=")
		value := model.String(text)
		if typ, known := types[name]; known {
			var err error
			value, err = model.ParseText(typ, text)
			u.node.check(err)
		}
		arguments = append(arguments, model.Argument{Name: name, Value: value})
	}
	return arguments
}
