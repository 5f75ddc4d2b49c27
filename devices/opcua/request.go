package opcua

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/gopcua/opcua/id"
	"github.com/gopcua/opcua/ua"
)

// maxBatch is the number of nodes in one request, unless the server's limit is lower.
const maxBatch = 50

// limits are the server's operation limits (OPC 10000-5, OperationLimitsType). 0 means unknown.
type limits struct{ read, browse, monitor, perSubscription int }

func (s *session) readLimits(ctx context.Context) error {
	values, err := s.attribute(ctx, ua.AttributeIDValue,
		ua.NewNumericNodeID(0, id.Server_ServerCapabilities_OperationLimits_MaxNodesPerRead),
		ua.NewNumericNodeID(0, id.Server_ServerCapabilities_OperationLimits_MaxNodesPerBrowse),
		ua.NewNumericNodeID(0, id.Server_ServerCapabilities_OperationLimits_MaxMonitoredItemsPerCall),
		ua.NewNumericNodeID(0, id.Server_ServerCapabilities_MaxMonitoredItemsPerSubscription))
	if err != nil {
		return err
	}

	for i, limit := range []*int{&s.limits.read, &s.limits.browse, &s.limits.monitor, &s.limits.perSubscription} {
		declared, _ := contentOf(values[i]).(uint32)
		*limit = int(min(declared, maxNodes))
	}
	return nil
}

func batchSize(limit int) int { return min(cmp.Or(limit, maxBatch), maxBatch) }

// send makes one service call.
func send[R ua.Response](ctx context.Context, c client, request ua.Request) (response R, err error) {
	answer := make(chan R, 1)
	err = c.send(ctx, request, func(v ua.Response) error {
		typed, ok := v.(R)
		if !ok {
			return fmt.Errorf("the server answered with a %T", v)
		}
		answer <- typed
		return nil
	})
	if err != nil {
		return response, err
	}
	return <-answer, nil
}

var errCount = errors.New("the server's answer has the wrong number of results")

var sessionErrors = []error{
	context.Canceled, io.EOF, errCount, ua.StatusBadTimeout, ua.StatusBadShutdown, ua.StatusBadServerHalted,
	ua.StatusBadServerNotConnected, ua.StatusBadSessionClosed, ua.StatusBadSessionIDInvalid, ua.StatusBadSessionNotActivated,
	ua.StatusBadSecureChannelClosed, ua.StatusBadSecureChannelIDInvalid, ua.StatusBadNoSubscription, ua.StatusBadSubscriptionIDInvalid,
	ua.StatusBadSecureChannelTokenUnknown, ua.StatusBadConnectionClosed,
}

// endsSession reports whether an error has nothing to do with the nodes in the request. The other
// errors cannot be listed, since those of gopcua's decoder have no type.
func endsSession(err error) bool {
	var network net.Error
	return errors.As(err, &network) || slices.ContainsFunc(sessionErrors, func(e error) bool { return errors.Is(err, e) })
}

// statusOf returns the status code of a failed request.
func statusOf(err error) ua.StatusCode {
	var status ua.StatusCode
	switch text := err.Error(); {
	case errors.As(err, &status) && isBad(status):
		return status
	case strings.Contains(text, "too large"), strings.Contains(text, "too many chunk"):
		return ua.StatusBadResponseTooLarge
	}
	return ua.StatusBadDecodingError
}

// inBatches returns one result for each operation. A request that fails as a whole is halved until
// it succeeds or has one operation, whose result then comes from failed. That isolates an oversized
// node, and copes with limits that the server does not declare.
func inBatches[O, R any](operations []O, limit int, call func([]O) ([]R, error), failed func(ua.StatusCode) R) ([]R, error) {
	all := make([]R, 0, len(operations))
	for batch := range slices.Chunk(operations, batchSize(limit)) {
		results, err := call(batch)
		switch {
		case err == nil && len(results) != len(batch):
			return nil, errCount
		case err == nil:
		case endsSession(err):
			return nil, err
		case len(batch) == 1:
			results = []R{failed(statusOf(err))}
		default:
			if results, err = inBatches(batch, (len(batch)+1)/2, call, failed); err != nil {
				return nil, err
			}
		}
		all = append(all, results...)
	}
	return all, nil
}

// attribute reads one attribute of many nodes. An error ends the session; the failure of one node is
// in the status of its result.
func (s *session) attribute(ctx context.Context, attribute ua.AttributeID, nodes ...*ua.NodeID) ([]*ua.DataValue, error) {
	read := func(batch []*ua.NodeID) ([]*ua.DataValue, error) {
		request := &ua.ReadRequest{TimestampsToReturn: ua.TimestampsToReturnNeither}
		for _, node := range batch {
			request.NodesToRead = append(request.NodesToRead, &ua.ReadValueID{NodeID: node, AttributeID: attribute, DataEncoding: &ua.QualifiedName{}})
		}
		response, err := send[*ua.ReadResponse](ctx, s, request)
		if err != nil {
			return nil, err
		}
		return response.Results, nil
	}
	return inBatches(nodes, s.limits.read, read, func(status ua.StatusCode) *ua.DataValue { return &ua.DataValue{Status: status} })
}

// attributes returns one result of attribute for each of several attributes.
func (s *session) attributes(ctx context.Context, nodes []*ua.NodeID, attributes ...ua.AttributeID) (columns [][]*ua.DataValue, err error) {
	columns = make([][]*ua.DataValue, len(attributes))
	for i, attribute := range attributes {
		if columns[i], err = s.attribute(ctx, attribute, nodes...); err != nil {
			return nil, err
		}
	}
	return columns, nil
}
