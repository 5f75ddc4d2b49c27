package erasure

import (
	"bytes"
	"cmp"
	"encoding/json"
	"regexp"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/isolation"
	"banyan/store"
)

// ContextID matches the text of a model.ContextID.
var ContextID = regexp.MustCompile(`[0-9a-f]{64}/\d+-[0-9a-f]{16}/\d+`)

// Belongs reports whether a record of any module is a tenant's. The first ID in its key decides, or else a
// path in its key, or else the field definition, channel or scope of its JSON value. So a module needs no
// code for moves and removals, as long as it names the owner of each record in one of these ways.
func Belongs(r *store.PutRecord, tenant model.Path, ids map[string]bool) bool {
	if id := ContextID.FindString(r.Key); id != "" {
		return ids[id]
	}
	if at := strings.Index(r.Key, isolation.Root.String()+"/"); at >= 0 {
		path, _, _ := strings.Cut(r.Key[at:], " ")
		isStart := at == 0 || r.Key[at-1] == '/' || r.Key[at-1] == ' '
		return isStart && strings.HasPrefix(path+"/", tenant.String()+"/")
	}

	var owner struct{ Definition, Channel, Scope string }
	if !bytes.Contains(r.Value, []byte(tenant.String())) || json.Unmarshal(r.Value, &owner) != nil {
		return false
	}
	return strings.HasPrefix(cmp.Or(owner.Channel, owner.Scope, owner.Definition)+"/", tenant.String()+"/")
}
