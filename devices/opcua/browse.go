package opcua

import (
	"context"
	"slices"
	"strings"

	"banyan/model"

	"github.com/gopcua/opcua/id"
	"github.com/gopcua/opcua/ua"
)

// smallPage is the number of references in one answer when a browse is repeated after a failure.
const smallPage = 100

// children lists the objects and variables directly below each node, in a stable order. A list is
// complete only if its status is good.
func (s *session) children(ctx context.Context, nodes []*ua.NodeID) ([]*ua.BrowseResult, error) {
	results, err := s.browse(ctx, nodes, 0)
	if err != nil {
		return nil, err
	}

	for i := range results {
		if isBad(results[i].StatusCode) { // small servers have few continuation points, and small messages
			alone, err := s.browse(ctx, nodes[i:i+1], smallPage)
			if err != nil {
				return nil, err
			}
			results[i] = alone[0]
		}
		results[i].References = slices.DeleteFunc(results[i].References, func(r *ua.ReferenceDescription) bool { return !s.localize(r.NodeID) })
		sortReferences(results[i].References, (*ua.NodeID).String)
	}
	return results, nil
}

func sortReferences(list []*ua.ReferenceDescription, key func(*ua.NodeID) string) {
	slices.SortFunc(list, func(a, b *ua.ReferenceDescription) int {
		if a.BrowseName.Name != b.BrowseName.Name {
			return strings.Compare(a.BrowseName.Name, b.BrowseName.Name)
		}
		return strings.Compare(key(a.NodeID.NodeID), key(b.NodeID.NodeID))
	})
}

// localize resolves a target that names its namespace by URI, and reports whether it is at this server.
func (s *session) localize(target *ua.ExpandedNodeID) bool {
	target.NodeID = ua.NewNodeIDFromExpandedNodeID(target)
	if target.NamespaceURI != "" {
		index := slices.Index(s.namespaces(), target.NamespaceURI)
		target.NodeID, _ = parseNodeID(inNamespace(target.NodeID, index), nil)
	}
	return target.ServerIndex == 0 && target.NodeID != nil
}

func (s *session) browse(ctx context.Context, nodes []*ua.NodeID, perAnswer uint32) ([]*ua.BrowseResult, error) {
	call := func(batch []*ua.NodeID) ([]*ua.BrowseResult, error) {
		request := &ua.BrowseRequest{View: &ua.ViewDescription{ViewID: ua.NewTwoByteNodeID(0)}, RequestedMaxReferencesPerNode: perAnswer}
		for _, node := range batch {
			request.NodesToBrowse = append(request.NodesToBrowse, &ua.BrowseDescription{
				NodeID: node, BrowseDirection: ua.BrowseDirectionForward, ReferenceTypeID: ua.NewNumericNodeID(0, id.HierarchicalReferences), IncludeSubtypes: true,
				NodeClassMask: uint32(ua.NodeClassObject | ua.NodeClassVariable), ResultMask: uint32(ua.BrowseResultMaskAll),
			})
		}
		response, err := send[*ua.BrowseResponse](ctx, s, request)
		if err != nil {
			return nil, err
		}

		for _, result := range response.Results {
			if err := s.complete(ctx, result); endsSession(err) {
				return nil, err
			} else if err != nil {
				result.StatusCode = statusOf(err)
			}
		}
		return response.Results, nil
	}
	return inBatches(nodes, s.limits.browse, call, func(status ua.StatusCode) *ua.BrowseResult { return &ua.BrowseResult{StatusCode: status} })
}

// complete follows the continuation points of a result.
func (s *session) complete(ctx context.Context, result *ua.BrowseResult) error {
	for pages := 0; len(result.ContinuationPoint) > 0; pages++ {
		tooMany := max(pages, len(result.References)) > model.MaxTableRows
		response, err := send[*ua.BrowseNextResponse](ctx, s, &ua.BrowseNextRequest{
			ContinuationPoints: [][]byte{result.ContinuationPoint}, ReleaseContinuationPoints: tooMany,
		})
		switch {
		case err != nil:
			return err
		case tooMany:
			return ua.StatusBadTooManyMatches
		case len(response.Results) != 1:
			return errCount
		}

		next := response.Results[0]
		result.StatusCode = max(result.StatusCode, next.StatusCode)
		result.ContinuationPoint = next.ContinuationPoint
		result.References = append(result.References, next.References...)
	}
	return nil
}

func (d *device) browse(ctx context.Context, text string) (*model.Table, error) {
	s, err := d.connected(ctx)
	if err != nil {
		return nil, err
	}
	node, err := parseNodeID(text, s.namespaces())
	if err != nil {
		return nil, err
	}
	lists, err := s.children(ctx, []*ua.NodeID{node})
	switch {
	case err != nil:
		return nil, explain("browsing", err)
	case lists[0].StatusCode == ua.StatusBadNodeIDUnknown:
		return nil, model.Errorf(model.KindInvalid, "the server has no node %.120q", text)
	case qualityOf(lists[0].StatusCode).Level != model.Good:
		return nil, explain("browsing", lists[0].StatusCode)
	}

	table := &model.Table{Columns: []model.Column{{Name: "name", Type: model.TypeString}, {Name: "class", Type: model.TypeString}, {Name: "node", Type: model.TypeString}}}
	for _, r := range lists[0].References {
		class := strings.ToLower(strings.TrimPrefix(r.NodeClass.String(), "NodeClass"))
		table.Rows = append(table.Rows, []model.Value{model.String(r.BrowseName.Name), model.String(class), model.String(r.NodeID.NodeID.String())})
	}
	if table.Validate() != nil || model.TableValue(table).Size() > model.MaxValueBytes {
		return nil, model.Errorf(model.KindExhausted, "the node has %d children, which is too many to list", len(table.Rows))
	}
	return table, nil
}
