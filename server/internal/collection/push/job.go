package push

import (
	"crypto/subtle"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	driver "banyan/devices/push"
	"banyan/model"
	"banyan/server/internal/core/senders"
	"banyan/tree"
)

const (
	parameterKey      = "key"
	parameterExitCode = "exit_code"

	maxJobBody = 64 // bytes
)

// job receives the report of a cron job. Its key is not a token and stands for no user, so no other
// route accepts it. Nothing of the request is logged or quoted.
func (r routes) job(w http.ResponseWriter, q *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	to, found := r.deviceOfKey("/"+q.PathValue("path"), q.URL.Query().Get(parameterKey))
	if !found { // one answer for all causes, so as not to reveal which devices exist
		http.Error(w, "no push device of this node has that path and key", http.StatusNotFound)
		return
	}

	code, err := exitCodeOf(q)
	if err == nil {
		message := fmt.Appendf(nil, `{%q:%d}`, parameterExitCode, code)
		err = r.deliver(q.Context(), &to, message)(q.Context())
	}
	r.Senders.NoteResult(to.ID, senders.Outcome{To: to.Path}, err)
	if err != nil {
		refuse(w, err)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// deviceOfKey returns the push device that a job's key belongs to. It finds only local devices,
// because a request over a link needs a user.
func (r routes) deviceOfKey(text, key string) (tree.Context, bool) {
	given := driver.HashKey(key)
	path, err := model.ParsePath(text)
	if err != nil || len(key) < driver.MinKeyLength {
		return tree.Context{}, false
	}

	places := []model.Path{path}
	if id, found := r.Keys.uniqueDevice(given); found {
		places = append(places, r.Tree.ByID(id)...)
	}
	for _, at := range places {
		if c, exists := r.Tree.Lookup(at); exists && subtle.ConstantTimeCompare([]byte(given), []byte(keyHashOf(&c))) == 1 {
			return c, true
		}
	}
	return tree.Context{}, false
}

// exitCodeOf returns the exit code that a request reports. It refuses any other parameter, so that a
// misspelt failure is not taken as a success.
func exitCodeOf(q *http.Request) (int64, error) {
	body, err := io.ReadAll(io.LimitReader(q.Body, maxJobBody+1))
	if err != nil || len(body) > maxJobBody {
		return 0, model.Errorf(model.KindInvalid, "a job URL takes no body other than exit_code=N")
	}

	given, err := url.ParseQuery(q.URL.RawQuery + "&" + strings.TrimSpace(string(body)))
	codes := given[parameterExitCode]
	given.Del(parameterKey)
	given.Del(parameterExitCode)
	switch {
	case err != nil || len(given) > 0 || len(codes) > 1:
		return 0, model.Errorf(model.KindInvalid, "a job URL takes only the parameters key and exit_code, once each")
	case len(codes) == 0:
		return 0, nil
	}

	code, err := strconv.ParseInt(codes[0], 10, 64)
	if err != nil {
		return 0, model.Errorf(model.KindInvalid, "exit_code must be a whole number")
	}
	return code, nil
}
