package audit

import (
	"context"
	"encoding/hex"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// The node's audit log settings, with their defaults and limits.
const (
	SettingAuditRows = "audit_keep_rows"
	SettingAuditAge  = "audit_keep"

	defaultAuditRows = 1_000_000
	LeastAuditRows   = 1_000
	maxAuditRows     = 100_000_000
	defaultAuditAge  = 400 * 24 * time.Hour
	minAuditAge      = 24 * time.Hour
	maxAuditAge      = 100 * 365 * 24 * time.Hour
)

// The node's audit log functions.
const (
	FunctionAudit       = "audit"
	FunctionVerifyAudit = "verify_audit"
)

// AuditSettings declares the audit log's settings of /system.
var AuditSettings = []model.Setting{
	model.Option(SettingAuditRows, model.Retention, model.Int64(defaultAuditRows), "Number of rows that the audit log keeps, 1000 to 100000000. A row takes about 400 bytes.").AtItsNode(),
	model.Option(SettingAuditAge, model.Retention, model.Duration(defaultAuditAge), "How long the audit log keeps a row, 24h to 876000h. The newest 1000 rows are always kept.").AtItsNode(),
}

// AuditFunctions declares the audit log's functions of /system.
var AuditFunctions = []model.Function{
	{
		Name: FunctionAudit, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Lists audit log rows, oldest first. Returns the latest matches or, with after, the first matches after that row.",
		Parameters: []model.Field{
			{Name: "after", Type: model.TypeInt64, Optional: true, Description: "Only rows after this number."},
			{Name: "before", Type: model.TypeInt64, Optional: true, Description: "Only rows before this number."},
			{Name: "limit", Type: model.TypeInt64, Optional: true, Description: "Maximum number of rows, 1 to 1000. Default 100."},
			{Name: "who", Type: model.TypeString, Optional: true, Description: "Only rows of this user. The name alice also matches alice@hq."},
			{Name: "operation", Type: model.TypeString, Optional: true, Description: "Only this operation: set, call, create, remove, login, ..."},
			{Name: "path", Type: model.TypeString, Optional: true, Description: "Only rows at or below this path, or at one from which its context was moved."},
			{Name: "outcome", Type: model.TypeString, Optional: true, Description: "Only outcomes that start with this: done, begun, forwarded, refused, failed, unknown."},
			{Name: "since", Type: model.TypeTime, Optional: true, Description: "Only rows at or after this time."},
			{Name: "until", Type: model.TypeTime, Optional: true, Description: "Only rows before this time."},
		},
		Results: []model.Field{
			{Name: "rows", Type: model.TypeTable, Description: "The matching rows. Their column old is looked up in the stored changes, and is not part of the log."},
			{Name: "more", Type: model.TypeBool, Description: "Whether more rows match than were returned."},
			{Name: "head", Type: model.TypeString, Description: "The last row of the log, NUMBER:HASH."},
		},
	},
	{
		Name: FunctionVerifyAudit, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Verifies the audit log's hash chain, and reports where it is broken.",
		Parameters: []model.Field{
			{Name: "head", Type: model.TypeString, Optional: true, Description: "A head saved earlier, as NUMBER:HASH. Needed to detect a truncated or completely rewritten log."},
		},
		Results: []model.Field{
			{Name: "whole", Type: model.TypeBool, Description: "Whether the chain is intact."},
			{Name: "first", Type: model.TypeInt64, Description: "Number of the oldest stored row."},
			{Name: "head", Type: model.TypeString, Description: "The last intact row, NUMBER:HASH."},
			{Name: "broken", Type: model.TypeInt64, Optional: true, Description: "Number of the row at which the chain is broken."},
			{Name: "problem", Type: model.TypeString, Optional: true, Description: "What is wrong with that row."},
		},
	},
}

// CheckAudit refuses retention settings that are out of range.
func CheckAudit(p *controller.Proposal) error {
	if rows := p.After(SettingAuditRows).Int64(); rows < LeastAuditRows || rows > maxAuditRows {
		return model.Errorf(model.KindInvalid, "%s must be between %d and %d, not %d", SettingAuditRows, LeastAuditRows, maxAuditRows, rows)
	}
	if age := p.After(SettingAuditAge).Duration(); age < minAuditAge || age > maxAuditAge {
		return model.Errorf(model.KindInvalid, "%s must be between %s and %s, not %s", SettingAuditAge, minAuditAge, maxAuditAge, age)
	}
	return nil
}

// observe applies changed retention settings.
func (a *Log) observe(changed []tree.Context, _ []tree.Tombstone) {
	for i := range changed {
		if c := &changed[i]; c.Path == controller.SystemPath && c.Schema.SettingIndex(SettingAuditRows) >= 0 {
			a.keep.Store(&retention{c.SettingNamed(SettingAuditRows).Int64(), c.SettingNamed(SettingAuditAge).Duration()})
		}
	}
}

var auditTable = []model.Column{
	{Name: "seq", Type: model.TypeInt64}, {Name: "time", Type: model.TypeTime}, {Name: "who", Type: model.TypeString}, {Name: "from", Type: model.TypeString},
	{Name: "operation", Type: model.TypeString}, {Name: "path", Type: model.TypeString}, {Name: "name", Type: model.TypeString},
	{Name: "what", Type: model.TypeString}, {Name: "decision", Type: model.TypeString}, {Name: "outcome", Type: model.TypeString},
	{Name: "request", Type: model.TypeString}, {Name: "revision", Type: model.TypeString}, {Name: "hash", Type: model.TypeString},
	{Name: "old", Type: model.TypeString},
}

// maxResponseBytes is the maximum size in bytes of the rows in a response, so that their table fits
// in one value. A row has at most 8 KiB.
const maxResponseBytes = 500_000

// Finder is store.Store.Audit, or the same for a part of the log.
type Finder func(context.Context, store.AuditQuery) (rows []store.AuditRow, more bool, err error)

// Read implements the function audit.
func (a *Log) Read(ctx context.Context, by access.Principal, g controller.Arguments) ([]model.Argument, error) {
	table, more, err := read(ctx, a.find, g, func(rows []store.AuditRow) ([]string, error) { return a.Replaced(ctx, by, rows) })
	if err != nil {
		return nil, err
	}
	return []model.Argument{
		{Name: "rows", Value: model.TableValue(table)}, {Name: "more", Value: model.Bool(more)}, {Name: "head", Value: model.String(a.store.AuditHead().String())},
	}, nil
}

// ReadPart is Read for a part of the log. It leaves out the head, and the columns that describe the node.
func ReadPart(ctx context.Context, find Finder, g controller.Arguments) ([]model.Argument, error) {
	table, more, err := read(ctx, find, g, func(rows []store.AuditRow) ([]string, error) { return make([]string, len(rows)), nil })
	if err != nil {
		return nil, err
	}
	part := &model.Table{Rows: make([][]model.Value, len(table.Rows))}
	for at, column := range table.Columns {
		if slices.Contains([]string{"from", "decision", "revision", "hash", "old"}, column.Name) {
			continue
		}
		part.Columns = append(part.Columns, column)
		for i, row := range table.Rows {
			part.Rows[i] = append(part.Rows[i], row[at])
		}
	}
	return []model.Argument{{Name: "rows", Value: model.TableValue(part)}, {Name: "more", Value: model.Bool(more)}}, nil
}

func read(ctx context.Context, find Finder, g controller.Arguments, replaced func([]store.AuditRow) ([]string, error)) (*model.Table, bool, error) {
	q := store.AuditQuery{
		After: uint64(max(0, g["after"].Int64())), Before: uint64(max(0, g["before"].Int64())), Since: g["since"].Time(), Until: g["until"].Time(),
		Who: g.Text("who", ""), Operation: g.Text("operation", ""), Outcome: g.Text("outcome", ""), Limit: 100, Oldest: !g["after"].IsNone(),
	}
	if !g["limit"].IsNone() {
		q.Limit = int(min(max(g["limit"].Int64(), 0), store.MaxAuditRows+1))
	}
	if text := g.Text("path", ""); text != "" {
		var err error
		if q.Path, err = model.ParsePath(text); err != nil {
			return nil, false, err
		}
	}

	rows, more, err := find(ctx, q)
	if err != nil {
		return nil, false, err
	}
	old, err := replaced(rows)
	if err != nil {
		return nil, false, err
	}

	table := &model.Table{Columns: auditTable}
	size := 0
	for i := range rows {
		at := i
		if !q.Oldest {
			at = len(rows) - 1 - i // if the response is too large, keep the newest
		}
		row := append(auditCells(&rows[at]), model.String(old[at]))
		for _, cell := range row {
			size += cell.Size()
		}
		if size > maxResponseBytes {
			more = true
			break
		}
		table.Rows = append(table.Rows, row)
	}
	if !q.Oldest {
		slices.Reverse(table.Rows)
	}
	return table, more, nil
}

func auditCells(r *store.AuditRow) []model.Value {
	request := ""
	if r.Request != (store.RequestID{}) {
		request = hex.EncodeToString(r.Request[:])
	}
	cells := []model.Value{model.Int64(int64(r.Seq)), model.Instant(r.Time)}
	for _, text := range []string{
		r.Who, r.From, r.Operation, r.Path, r.Name, WithoutSecrets(r.Name, r.What), r.Decision, r.Outcome, request, r.Revision.String(), hex.EncodeToString(r.Hash[:]),
	} {
		cells = append(cells, model.String(text))
	}
	return cells
}

// Verify implements the function verify_audit.
func (a *Log) Verify(ctx context.Context, _ access.Principal, g controller.Arguments) ([]model.Argument, error) {
	var remembered store.AuditHead
	if text := g.Text("head", ""); text != "" {
		var err error
		if remembered, err = store.ParseAuditHead(text); err != nil {
			return nil, err
		}
	}
	report, err := a.store.VerifyAudit(ctx, remembered)
	if err != nil {
		return nil, err
	}
	results := []model.Argument{
		{Name: "whole", Value: model.Bool(report.Broken == 0)}, {Name: "first", Value: model.Int64(int64(report.First))},
		{Name: "head", Value: model.String(report.Head.String())},
	}
	if report.Broken != 0 {
		a.log.Error("the audit log's hash chain is broken", "row", report.Broken, "problem", report.Problem)
		results = append(results, model.Argument{Name: "broken", Value: model.Int64(int64(report.Broken))}, model.Argument{Name: "problem", Value: model.String(report.Problem)})
	}
	return results, nil
}
