package cli

import (
	"context"
	"encoding/hex"
	"encoding/json"

	"banyan/internal/batchid"
	"banyan/internal/command"
	"banyan/model"
	"banyan/proto/apiv1"
)

// BeginBatch groups the following calls, and the requests that use NextID, into one batch that a
// single undo reverts.
func (client *Client) BeginBatch() { client.batch = new(batchid.New(batchid.Bulk)) }

// NextID returns the ID for a request. It is empty outside a batch.
func (client *Client) NextID() string {
	if client.batch == nil {
		return ""
	}
	id := client.batch.Next()
	return hex.EncodeToString(id[:])
}

// Call calls a function of a context.
func (client *Client) Call(ctx context.Context, address model.Address, given Named) (*apiv1.CallResponse, error) {
	return client.CallUntil(ctx, address, given, "")
}

// CallUntil is Call, but has the request queued until a deadline unless until is empty.
func (client *Client) CallUntil(ctx context.Context, address model.Address, given Named, until string) (*apiv1.CallResponse, error) {
	return Ask(ctx, client, "call", address, client.Trees.Call, &apiv1.CallRequest{
		Path: address.Path.String(), Function: address.Name, Texts: given.Texts, Arguments: given.Values, Until: until, Id: client.NextID(),
	})
}

// System calls a function of /system.
func (client *Client) System(ctx context.Context, function string, texts map[string]string) (*apiv1.CallResponse, error) {
	return client.Call(ctx, model.Address{Path: SystemPath, Name: function}, Named{Texts: texts})
}

// Result returns a function's result as text, or "" if there is none of that name.
func Result(answer *apiv1.CallResponse, name string) string {
	for _, r := range answer.GetResults() {
		if r.GetName() == name {
			return ValueText(r.GetType(), r.GetValue())
		}
	}
	return ""
}

// ResultJSON is a result of a function as --json shows it.
type ResultJSON struct {
	Name  string          `json:"name"`
	Type  string          `json:"type"`
	Value json.RawMessage `json:"value"`
	Unit  string          `json:"unit,omitempty"`
}

type calledJSON struct {
	Results []ResultJSON   `json:"results"`
	Via     []string       `json:"via,omitempty"`
	Command command.Report `json:"command,omitzero"`
}

// PrintResults prints the results of a call.
func (c *Invocation) PrintResults(address model.Address, answer *apiv1.CallResponse) error {
	if c.JSON {
		form := calledJSON{Results: []ResultJSON{}, Via: answer.GetVia(), Command: command.ReportOf(answer.GetCommand())}
		for _, r := range answer.GetResults() {
			form.Results = append(form.Results, ResultJSON{r.GetName(), r.GetType(), ValueJSON(r.GetType(), r.GetValue()), r.GetUnit()})
		}
		return c.PrintJSON(form)
	}
	t := &Table{}
	for _, r := range answer.GetResults() {
		if r.GetType() == model.TypeTable.String() {
			continue
		}
		t.Add(r.GetName(), measureText(r.GetType(), r.GetValue(), r.GetUnit()))
	}
	if len(answer.GetResults()) == 0 {
		return c.PrintDone("called "+address.String(), DoneJSON{Mirrored: true, Via: answer.GetVia()})
	}
	if err := t.Write(c.Out); err != nil {
		return err
	}
	return c.PrintTables(answer)
}

// PrintTables prints a function's table results, each below its name and row count.
func (c *Invocation) PrintTables(answer *apiv1.CallResponse) error {
	for _, r := range answer.GetResults() {
		if r.GetType() != model.TypeTable.String() {
			continue
		}
		content := ReadTable(r.GetValue())
		if err := c.Printf("%s: %d\n", Clean(r.GetName()), len(content.Rows)); err != nil {
			return err
		}
		if err := content.Print(content.Names...).Write(c.Out); err != nil {
			return err
		}
	}
	return nil
}
