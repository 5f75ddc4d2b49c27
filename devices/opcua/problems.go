package opcua

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

// problemsPerCall keeps the result of the function problems below model.MaxValueBytes.
const problemsPerCall = 500

// fault says why a node has no good value. The zero value means none.
type fault struct {
	status ua.StatusCode
	detail string // empty for the status code's standard description
}

var (
	faultGone       = fault{ua.StatusBadNodeIDUnknown, "discovery no longer finds it"}
	faultNull       = fault{ua.StatusBadNoData, "the value is null"}
	faultRedeclared = fault{ua.StatusBadTypeMismatch, "its type or unit has changed; waiting for the next discovery"}
	faultStructure  = fault{ua.StatusBadNotSupported, "structures are left out; members that the server offers as nodes can be read"}
)

func (f fault) none() bool { return f == fault{} }

func (f fault) description() string { return cmp.Or(f.detail, ua.StatusCodes[f.status].Text) }

// statusText returns the name of a status code as the specification spells it, and its number.
func statusText(status ua.StatusCode) string {
	name := strings.TrimPrefix(ua.StatusCodes[status&codeMask].Name, "Status")
	return fmt.Sprintf("%s (0x%08X)", cmp.Or(strings.ReplaceAll(name, "ID", "Id"), "Unknown"), uint32(status))
}

// problem is a row of the function problems.
type problem struct {
	address, node string
	fault
}

// listProblems returns one page of the bad nodes, followed by those that are left out.
func (d *device) listProblems(offset int64) ([]model.Argument, error) {
	current := d.current()
	switch {
	case offset < 0:
		return nil, model.Errorf(model.KindInvalid, "offset must not be negative")
	case current.items == nil:
		return nil, model.Errorf(model.KindUnavailable, "there is no subscription at %s: see last_error", d.server.endpoint)
	}

	table := &model.Table{}
	for _, name := range []string{"address", "node", "status", "detail"} {
		table.Columns = append(table.Columns, model.Column{Name: name, Type: model.TypeString})
	}
	all := slices.Concat(current.bad, current.leftOut)
	rest := all[min(offset, int64(len(all))):]
	for _, p := range rest[:min(len(rest), problemsPerCall)] {
		table.Rows = append(table.Rows, []model.Value{
			model.String(strings.TrimLeft(p.address, "/:")), model.String(fmt.Sprintf("%.300s", p.node)),
			model.String(statusText(p.status)), model.String(p.description()),
		})
	}
	return []model.Argument{{Name: "nodes", Value: model.TableValue(table)}, {Name: "total", Value: model.Int64(int64(len(all)))}}, nil
}
