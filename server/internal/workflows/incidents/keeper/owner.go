package keeper

import (
	"cmp"
	"strings"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/subjects"
)

// OwnerNamed returns a name as it is. For the path of a rota it returns whoever is on call, or "" if
// nobody is known to be.
func OwnerNamed(env *controller.Env, r *router.Router, by access.Principal, name string) (string, error) {
	if !strings.HasPrefix(name, "/") {
		return name, nil
	}

	path, _ := model.ParsePath(name)
	rota, exists := env.Tree.Lookup(path)
	if !exists || rota.Schema.Kind != "rota" || !controller.Sees(r.Decider(), by, &rota) {
		return "", invalid.Input("give a name, or a path like /rotas/ops", "the owner %.100q is not a rota", name)
	}

	onCall, _ := env.Tree.Read(model.Address{Path: path, Name: "on_call"})
	_, stale := env.Tree.Staleness(path)
	user := onCall.Sample.Value.Text()
	if user == "" || stale || onCall.Sample.Quality.Level != model.Good {
		return "", nil
	}
	return user + "@" + cmp.Or(subjects.OwnerOf(&rota).Name, env.Name), nil
}
