package opcua

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"banyan/devices"
	"banyan/egress"
	"banyan/model"

	gopcua "github.com/gopcua/opcua"
	"github.com/gopcua/opcua/id"
	"github.com/gopcua/opcua/ua"
	"github.com/gopcua/opcua/uacp"
)

const (
	requestWithin  = time.Minute // upper limit for any request; context deadlines are usually shorter
	connectWithin  = 30 * time.Second
	closeWithin    = time.Second
	sessionTimeout = 3 * time.Minute
	// batchSize is the number of nodes in one request, low enough for the limits of small PLCs.
	batchSize = 50
)

// session is an activated session. It does not reconnect: gopcua's own recovery pauses
// subscriptions without telling, which would leave old values looking good.
type session struct {
	client     *gopcua.Client
	security   string
	namespaces []string
	ended      chan struct{} // closed when the device gives the session up
}

// connect opens a session. It returns when ctx ends, although gopcua's handshake only observes
// the deadline.
func (s *server) connect(ctx context.Context) (*session, error) {
	ctx, cancel := context.WithTimeout(ctx, connectWithin)
	defer cancel()
	type outcome struct {
		session *session
		err     error
	}
	done := make(chan outcome)
	go func() {
		made, err := s.open(ctx, 0)
		select {
		case done <- outcome{made, err}:
		case <-ctx.Done():
			if made != nil {
				made.close(ctx)
			}
		}
	}()
	select {
	case o := <-done:
		return o.session, explain("connecting to "+s.endpoint.String(), o.err)
	case <-ctx.Done():
		return nil, explain("connecting to "+s.endpoint.String(), ctx.Err())
	}
}

// open opens a session with the client certificate of the given index, or else with a later one.
func (s *server) open(ctx context.Context, certificate int) (opened *session, err error) {
	tryNext := false
	made := &session{ended: make(chan struct{})}
	defer func() {
		if problem := recover(); problem != nil { // gopcua can panic on a malformed response
			err = fmt.Errorf("the server's answer is malformed: %v", problem)
		}
		if err != nil && made.client != nil {
			made.close(ctx)
		}
		if err != nil && tryNext {
			opened, err = s.open(ctx, certificate+1)
		}
	}()
	dialer := gopcua.Dialer(&uacp.Dialer{ClientACK: uacp.DefaultClientACK, Dialer: &net.Dialer{
		Control: func(_, resolved string, _ syscall.RawConn) error { return egress.Check(ctx, resolved) },
	}})
	offered, err := gopcua.GetEndpoints(ctx, s.url, dialer)
	if err != nil {
		return nil, err
	}
	endpoint, err := s.choose(offered)
	if err != nil {
		return nil, err
	}
	config := gopcua.DefaultSessionConfig()
	config.SessionName, config.SessionTimeout, config.AuthPassword = "Banyan", sessionTimeout, s.password
	client := config.ClientDescription
	client.ApplicationName, client.ProductURI, client.ApplicationURI = ua.NewLocalizedText("Banyan"), "urn:banyan", "urn:banyan:client"
	options := []gopcua.Option{dialer, gopcua.AutoReconnect(false), gopcua.RequestTimeout(requestWithin)}
	if s.mode != ua.MessageSecurityModeNone {
		if endpoint.ServerCertificate, err = s.verify(endpoint.ServerCertificate); err != nil {
			return nil, err
		}
		all, err := s.identities(ctx)
		if err != nil {
			return nil, err
		}
		own := all[min(certificate, len(all)-1)]
		tryNext = certificate+1 < len(all)
		client.ApplicationURI = own.certificate.URIs[0].String()
		options = append(options, gopcua.SecurityFromEndpoint(endpoint, ua.UserTokenTypeAnonymous), gopcua.Certificate(own.certificate.Raw), gopcua.PrivateKey(own.key))
	}
	if config.UserIdentityToken, config.AuthPolicyURI, err = s.token(endpoint); err != nil {
		return nil, err
	}
	// The configured URL is used, not the endpoint's: that often has a name that only the server knows.
	if made.client, err = gopcua.NewClient(s.url, options...); err != nil {
		return nil, err
	}
	if err := made.client.Dial(ctx); err != nil {
		if ctx.Err() == nil && s.mode != ua.MessageSecurityModeNone { // many servers just close the connection
			err = errors.New("the secure channel was refused, perhaps because the server does not trust the client certificate yet: " + err.Error())
		}
		return nil, err
	}
	created, err := made.client.CreateSession(ctx, config)
	if err == nil && created == nil { // how gopcua reports a wrong signature
		err = errors.New("the server's session signature is wrong")
	}
	if err == nil {
		tryNext = false // repeating a wrong password could lock the account
		err = made.client.ActivateSession(ctx, created)
	}
	if err == nil {
		made.security = securityOf(endpoint)
		made.namespaces, err = made.client.NamespaceArray(ctx)
	}
	if err == nil {
		err = made.checkRunning(ctx)
	}
	if err != nil {
		return nil, err
	}
	return made, nil
}

func (s *session) close(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeWithin)
	defer cancel()
	_ = s.client.Close(ctx) // it always returns nil
}

// explain converts an error of gopcua to one whose text and kind suit a device's state.
func explain(what string, err error) error {
	if errors.Is(err, ua.StatusBadTimeout) {
		err = context.DeadlineExceeded
	}
	return devices.NetworkError(what, err)
}

// send makes one service call.
func send[R ua.Response](ctx context.Context, s *session, request ua.Request) (response R, err error) {
	answer := make(chan R, 1)
	err = s.client.Send(ctx, request, func(v ua.Response) error {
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

// attribute reads one attribute of many nodes.
func (s *session) attribute(ctx context.Context, attribute ua.AttributeID, nodes ...*ua.NodeID) (values []*ua.DataValue, err error) {
	for batch := range slices.Chunk(nodes, batchSize) {
		request := &ua.ReadRequest{TimestampsToReturn: ua.TimestampsToReturnNeither}
		for _, node := range batch {
			request.NodesToRead = append(request.NodesToRead, &ua.ReadValueID{NodeID: node, AttributeID: attribute, DataEncoding: &ua.QualifiedName{}})
		}
		response, err := send[*ua.ReadResponse](ctx, s, request)
		if err != nil {
			return nil, err
		}
		if len(response.Results) != len(batch) {
			return nil, errCount
		}
		values = append(values, response.Results...)
	}
	return values, nil
}

// checkRunning fails unless the server says that it is in operation.
func (s *session) checkRunning(ctx context.Context) error {
	values, err := s.attribute(ctx, ua.AttributeIDValue, ua.NewNumericNodeID(0, id.Server_ServerStatus_State))
	if err != nil {
		return err
	}
	if state, known := contentOf(values[0]).(int32); known && state != int32(ua.ServerStateRunning) {
		return fmt.Errorf("the server is in the state %s", strings.TrimPrefix(ua.ServerState(state).String(), "ServerState"))
	}
	return nil
}

// children lists the objects and variables directly below each node, in a stable order.
func (s *session) children(ctx context.Context, nodes []*ua.NodeID) (lists [][]*ua.ReferenceDescription, err error) {
	request := &ua.BrowseRequest{View: &ua.ViewDescription{ViewID: ua.NewTwoByteNodeID(0)}}
	for _, node := range nodes {
		request.NodesToBrowse = append(request.NodesToBrowse, &ua.BrowseDescription{
			NodeID: node, BrowseDirection: ua.BrowseDirectionForward, ReferenceTypeID: ua.NewNumericNodeID(0, id.HierarchicalReferences), IncludeSubtypes: true,
			NodeClassMask: uint32(ua.NodeClassObject | ua.NodeClassVariable), ResultMask: uint32(ua.BrowseResultMaskAll),
		})
	}
	response, err := send[*ua.BrowseResponse](ctx, s, request)
	if err != nil {
		return nil, err
	}
	if len(response.Results) != len(nodes) {
		return nil, errCount
	}
	lists = make([][]*ua.ReferenceDescription, len(nodes))
	for i, result := range response.Results {
		if lists[i], err = s.remainder(ctx, result); err != nil {
			return nil, err
		}
	}
	for i, result := range response.Results {
		switch {
		case result.StatusCode == ua.StatusBadNoContinuationPoints && len(nodes) > 1: // small servers have only a few continuation points
			alone, err := s.children(ctx, nodes[i:i+1])
			if err != nil {
				return nil, err
			}
			lists[i] = alone[0]
		case qualityOf(result.StatusCode).Level == model.Bad && len(nodes) == 1 && result.StatusCode != ua.StatusBadUserAccessDenied:
			return nil, fmt.Errorf("%s: %w", nodes[i], result.StatusCode)
		}
	}
	return lists, nil
}

// remainder follows the continuation points of a result.
func (s *session) remainder(ctx context.Context, result *ua.BrowseResult) ([]*ua.ReferenceDescription, error) {
	list := result.References
	for len(result.ContinuationPoint) > 0 {
		if len(list) > model.MaxTableRows {
			return nil, fmt.Errorf("a node has more than %d children", model.MaxTableRows)
		}
		next, err := send[*ua.BrowseNextResponse](ctx, s, &ua.BrowseNextRequest{ContinuationPoints: [][]byte{result.ContinuationPoint}})
		if err != nil {
			return nil, err
		}
		if len(next.Results) != 1 {
			return nil, errCount
		}
		if result = next.Results[0]; qualityOf(result.StatusCode).Level == model.Bad {
			return nil, result.StatusCode
		}
		list = append(list, result.References...)
	}
	list = slices.DeleteFunc(list, func(r *ua.ReferenceDescription) bool { return r.NodeID.ServerIndex != 0 })
	slices.SortFunc(list, func(a, b *ua.ReferenceDescription) int {
		return strings.Compare(a.BrowseName.Name+"\x00"+a.NodeID.NodeID.String(), b.BrowseName.Name+"\x00"+b.NodeID.NodeID.String())
	})
	return list, nil
}
