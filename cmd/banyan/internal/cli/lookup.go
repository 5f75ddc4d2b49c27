package cli

import (
	"context"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
)

// Find collects up to limit matches, page by page.
func (client *Client) Find(ctx context.Context, path model.Path, request *apiv1.FindRequest, limit int) (*apiv1.FindResponse, error) {
	all := &apiv1.FindResponse{}
	for {
		request.Limit = int32(min(limit-len(all.GetEntries()), PageSize))
		page, err := Ask(ctx, client, "find", model.Address{Path: path}, client.Catalog.Find, request)
		if err != nil {
			return nil, err
		}
		all.Entries = append(all.Entries, page.GetEntries()...)
		all.Next = page.GetNext()
		all.Total = page.GetTotal()
		if page.GetNext() == "" || len(all.GetEntries()) >= limit {
			return all, nil
		}
		request.After = page.GetNext()
	}
}

// Describe fetches a context with its settings, variables and functions.
func (client *Client) Describe(ctx context.Context, path model.Path) (*apiv1.ContextInfo, error) {
	return Ask(ctx, client, "get", model.Address{Path: path}, client.Trees.Describe, &apiv1.DescribeRequest{Path: path.String()})
}

// List fetches up to limit children of a path, page by page, and reports whether there are more.
func (client *Client) List(ctx context.Context, path model.Path, after string, limit int) ([]*apiv1.Entry, bool, error) {
	var entries []*apiv1.Entry
	for {
		page, err := Ask(ctx, client, "ls", model.Address{Path: path}, client.Trees.List, &apiv1.ListRequest{
			Path: path.String(), After: after, Limit: int32(min(limit-len(entries), PageSize)),
		})
		if err != nil {
			return nil, false, err
		}
		entries = append(entries, page.GetEntries()...)
		if !page.GetMore() || len(page.GetEntries()) == 0 || len(entries) >= limit {
			return entries, page.GetMore(), nil
		}
		last, err := model.ParsePath(entries[len(entries)-1].GetPath())
		if err != nil {
			return nil, false, err
		}
		after = last.Base()
	}
}

// PageSize is the API's maximum number of entries per request.
const PageSize = 1000

// AskPage makes one request of several. --timeout applies to each.
func AskPage[Q, S any](ctx context.Context, client *Client, op string, address model.Address, method func(context.Context, *Q) (*S, error), q *Q) (*S, error) {
	if client.Limit > 0 {
		client.Until = time.Now().Add(client.Limit)
	}
	ctx, stop := client.Bound(ctx)
	defer stop()
	return Ask(ctx, client, op, address, method, q)
}
