package rest

import (
	"context"
	"net/http"
	"strings"

	"banyan/proto/apiv1"
)

// Catalog is the part of the node's handlers that finds and organises contexts.
type Catalog interface {
	Find(context.Context, *apiv1.FindRequest) (*apiv1.FindResponse, error)
	Kinds(context.Context, *apiv1.KindsRequest) (*apiv1.KindsResponse, error)
	Move(context.Context, *apiv1.MoveRequest) (*apiv1.MoveResponse, error)
	PreviewMove(context.Context, *apiv1.PreviewMoveRequest) (*apiv1.PreviewMoveResponse, error)
	ReadSpreadsheet(context.Context, *apiv1.ReadSpreadsheetRequest) (*apiv1.ReadSpreadsheetResponse, error)
}

type findQuery struct {
	Text       string `query:"text" maxLength:"1024" example:"pump berlin" doc:"Words that all occur in the path or the label, in any case."`
	Kind       string `query:"kind" maxLength:"1024" example:"snmp,modbus" doc:"Kinds, separated by commas; device stands for the kinds of all drivers."`
	Status     string `query:"status" maxLength:"255" example:"down,critical" doc:"Statuses, separated by commas: ok, warning, unknown, error, critical, down."`
	Path       string `query:"path" maxLength:"1024" example:"/devices" doc:"Only what is at or below it."`
	Positioned bool   `query:"positioned" doc:"Only contexts that set a position themselves."`
	Tags       string `query:"tags" maxLength:"4096" example:"env=prod,floor!=2" doc:"A selector over own and inherited tags."`
	Devices    bool   `query:"devices" doc:"Only devices, each with a summary. Words also match IP and MAC addresses, serial numbers, models and host names."`
	MQTT       bool   `query:"mqtt" default:"true" doc:"With devices: also the devices that report to MQTT brokers, one by one. They are listed with the kind mqtt.device."`
	After      string `query:"after" maxLength:"1024" doc:"next of the previous page."`
	Limit      int32  `query:"limit" minimum:"1" maximum:"1000" default:"200" doc:"The size of the page."`
}

// Matches is a page of the contexts that were found.
type Matches struct {
	Children []Child `json:"children" nullable:"false" doc:"In path order."`
	Next     string  `json:"next,omitempty" example:"/devices/local" doc:"There are more: give this as the parameter after."`
	Total    int32   `json:"total" doc:"Matches on all pages."`
}

type matchesAnswer struct{ Body Matches }

type kindsQuery struct {
	Path string `query:"path" maxLength:"1024" example:"/sites/berlin/devices" doc:"List the kinds of the node that owns this path, not of this node."`
}

// ContextKind is a kind of context.
type ContextKind struct {
	Name        string           `json:"name" example:"snmp" doc:"The name of the kind."`
	Description string           `json:"description,omitempty" doc:"The description of the kind."`
	Creatable   bool             `json:"creatable" doc:"Users can create contexts of this kind."`
	Movable     bool             `json:"movable" doc:"They can be renamed and moved."`
	Device      bool             `json:"device" doc:"It is a driver."`
	Folder      string           `json:"folder,omitempty" example:"/devices" doc:"Where such contexts live at their owner; absent for anywhere."`
	Settings    []ExportSetting  `json:"settings" nullable:"false" doc:"The kind's settings."`
	Form        []SettingControl `json:"form,omitempty" nullable:"false" doc:"How users enter them. A setting that is not listed is advanced."`
	Traits      KindTraits       `json:"traits,omitzero" required:"false" doc:"What it means to the features that cut across kinds."`
}

// KindTraits says what a kind means to the features that cut across kinds.
type KindTraits struct {
	Status     string `json:"status" example:"device" doc:"What its status follows: quality, or the state of a device, link or service."`
	Sends      string `json:"sends" example:"nothing" doc:"What it sends out of the node: nothing, notifications, reports or data."`
	Stops      string `json:"stops,omitempty" example:"the device is no longer monitored" doc:"What stops when it is removed or disabled."`
	Tenants    bool   `json:"tenants" doc:"A tenant may create it."`
	Displays   string `json:"displays" example:"all" doc:"How much a wall display sees of it: all (but for addresses) or state."`
	CannotUndo string `json:"cannot_undo,omitempty" doc:"Why changes to it are not undone."`
	Fixed      bool   `json:"fixed,omitempty" doc:"Users cannot remove it."`
	Testable   bool   `json:"testable,omitempty" doc:"The function test of /devices tries its settings."`
	OverLinks  bool   `json:"over_links,omitempty" doc:"It is a channel that the node above may create."`
}

// ContextKinds are the kinds of one node.
type ContextKinds struct {
	Kinds []ContextKind `json:"kinds" nullable:"false" doc:"By name."`
}

// KindsOf converts the answer of the catalog service.
func KindsOf(answer *apiv1.KindsResponse) ContextKinds {
	out := ContextKinds{Kinds: []ContextKind{}}
	for _, k := range answer.GetKinds() {
		t := k.GetTraits()
		out.Kinds = append(out.Kinds, ContextKind{
			Name: k.GetName(), Description: k.GetDescription(), Creatable: k.GetCreatable(), Movable: k.GetMovable(), Device: k.GetDevice(),
			Folder: k.GetFolder(), Settings: exportSettingsOf(k.GetSettings()), Form: formOf(k.GetForm()),
			Traits: KindTraits{
				Status: t.GetStatus(), Sends: t.GetSends(), Stops: t.GetStops(), Tenants: t.GetTenants(), Displays: t.GetDisplays(),
				CannotUndo: t.GetCannotUndo(), Fixed: t.GetFixed(), Testable: t.GetTestable(), OverLinks: t.GetOverLinks(),
			},
		})
	}
	return out
}

type kindsAnswer struct{ Body ContextKinds }

// SpreadsheetFile is a file to be read.
type SpreadsheetFile struct {
	_        struct{} `additionalProperties:"false"`
	Name     string   `json:"name,omitempty" maxLength:"255" example:"pumps.xlsx" doc:"For messages; the format is detected from the content."`
	Content  []byte   `json:"content" doc:"CSV as spreadsheet programs save it, or an .xlsx workbook."`
	Encoding string   `json:"encoding,omitempty" maxLength:"64" example:"windows-1252" doc:"Of a text file without a byte order mark; UTF-8 if absent. A problem with the name encoding asks for it."`
	Sheet    string   `json:"sheet,omitempty" maxLength:"255" doc:"Of a workbook; if absent, the one that holds a table."`
	Lenient  bool     `json:"lenient,omitempty" doc:"Instead of refusing the file, return rows with too few or too many cells as they are, and only the sheets if several hold a table."`
}

type spreadsheetRequest struct{ Body SpreadsheetFile }

// Spreadsheet is a table of text.
type Spreadsheet struct {
	Columns    []string         `json:"columns" nullable:"false" doc:"The header row."`
	Rows       []SpreadsheetRow `json:"rows" nullable:"false" doc:"The other rows, without empty ones."`
	HeaderLine int32            `json:"header_line,omitempty" example:"1" doc:"The line of the header row."`
	LeftOut    []SpreadsheetRow `json:"left_out,omitempty" nullable:"false" doc:"The lines that are not part of the table, such as titles and footers, each with its first cell."`
	Sheets     []string         `json:"sheets,omitempty" nullable:"false" doc:"The sheets of a workbook."`
}

// SpreadsheetRow is one row of a spreadsheet.
type SpreadsheetRow struct {
	Line   int32    `json:"line" example:"2" doc:"Line of a CSV file or row of a workbook, from 1."`
	Cells  []string `json:"cells" nullable:"false" doc:"One for each column, unless it is a misfit."`
	Misfit bool     `json:"misfit,omitempty" doc:"It has too few or too many cells. Only a lenient request returns such rows."`
}

type spreadsheetAnswer struct{ Body Spreadsheet }

func (h *Handler) addCatalog() {
	register(h, operation{
		id: "findContexts", tag: "contexts", method: http.MethodGet, path: "/find", summary: "Find contexts by name, label, kind and status",
		description: "Searches everything that the caller may see, mounted nodes included. A context must match every parameter that is given.",
		problems:    []problemCase{badRequest},
	}, h.find)
	register(h, operation{
		id: "listKinds", tag: "contexts", method: http.MethodGet, path: "/kinds", summary: "List the kinds of contexts with their settings",
		description: "For a mounted path, a kind that its owner does not use yet is described as this node knows it.",
		problems:    []problemCase{badRequest},
	}, func(ctx context.Context, in *kindsQuery) (*kindsAnswer, error) {
		kinds, err := h.cfg.Catalog.Kinds(ctx, &apiv1.KindsRequest{Path: rooted(in.Path)})
		if err != nil {
			return nil, err
		}
		return &kindsAnswer{KindsOf(kinds)}, nil
	})
	h.addMoves()
	register(h, operation{
		id: "convertSpreadsheet", tag: "contexts", method: http.MethodPost, path: "/spreadsheets", summary: "Read a spreadsheet for an import",
		description: "Returns the cells of a CSV or .xlsx file as text. Nothing is stored.",
		problems:    []problemCase{badRequest, tooLarge, wrongType},
	}, h.spreadsheet)
}

func (h *Handler) find(ctx context.Context, in *findQuery) (*matchesAnswer, error) {
	split := func(list string) []string {
		return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
	}
	found, err := h.cfg.Catalog.Find(ctx, &apiv1.FindRequest{
		Path: rooted(in.Path), Text: in.Text, Kinds: split(in.Kind), Statuses: split(in.Status), Positioned: in.Positioned, Tags: in.Tags, After: in.After, Limit: in.Limit,
		Devices: in.Devices, WithoutMqtt: !in.MQTT,
	})
	if err != nil {
		return nil, err
	}
	children := childrenOf(&apiv1.ListResponse{Entries: found.GetEntries()}).Children
	return &matchesAnswer{Matches{Children: children, Next: found.GetNext(), Total: found.GetTotal()}}, nil
}

func (h *Handler) spreadsheet(ctx context.Context, in *spreadsheetRequest) (*spreadsheetAnswer, error) {
	read, err := h.cfg.Catalog.ReadSpreadsheet(ctx, &apiv1.ReadSpreadsheetRequest{
		Name: in.Body.Name, Content: in.Body.Content, Encoding: in.Body.Encoding, Sheet: in.Body.Sheet, Lenient: in.Body.Lenient,
	})
	if err != nil {
		return nil, err
	}
	return &spreadsheetAnswer{Spreadsheet{
		Columns: append([]string{}, read.GetColumns()...), Rows: spreadsheetRowsOf(read.GetRows()),
		HeaderLine: read.GetHeaderLine(), LeftOut: spreadsheetRowsOf(read.GetLeftOut()), Sheets: read.GetSheets(),
	}}, nil
}

func spreadsheetRowsOf(rows []*apiv1.SpreadsheetRow) []SpreadsheetRow {
	out := make([]SpreadsheetRow, len(rows))
	for i, row := range rows {
		out[i] = SpreadsheetRow{Line: row.GetLine(), Cells: row.GetCells(), Misfit: row.GetMisfit()}
	}
	return out
}
