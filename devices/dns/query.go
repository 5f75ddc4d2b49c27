package dns

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"banyan/devices"
	"banyan/internal/net/egress"
	"banyan/model"
)

// ednsBufferSize is the EDNS buffer size that is advertised, which avoids fragmentation (DNS flag day
// 2020).
const ednsBufferSize = 1232

// query is one DNS query and its result.
type query struct {
	options *options

	server      string
	latency     time.Duration
	attempts    int
	truncated   bool
	certificate devices.Certificate
	answer      *dns.Msg // nil for none

	answers []string
	matches bool
}

// run sends the query, repeats it over TCP if the response is truncated, and checks the response.
func (q *query) run(ctx context.Context) error {
	var err error
	if q.options.transport == transportUDP {
		err = q.overUDP(ctx)
	} else {
		err = q.overStream(ctx)
	}
	if err == nil && q.answer.Truncated && q.options.transport == transportUDP {
		q.truncated = true
		if err = q.overStream(ctx); err != nil {
			err = fmt.Errorf("the answer does not fit into udp; over tcp: %w", err)
		}
	}
	if err != nil {
		q.answer = nil
		return err
	}
	if err := q.checkAnswer(); err != nil {
		return fmt.Errorf("asking %s for %s: %w", q.options.endpoint, cmp.Or(strings.TrimSuffix(q.options.name, "."), "."), err)
	}
	return nil
}

func (q *query) overUDP(ctx context.Context) error {
	conn, err := q.dial(ctx, "udp")
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	question := q.question()
	packed, err := question.Pack()
	if err != nil {
		return err
	}
	for q.attempts < q.options.attempts {
		q.attempts++
		if end, bounded := ctx.Deadline(); bounded {
			share := time.Until(end) / time.Duration(q.options.attempts-q.attempts+1)
			_ = conn.SetDeadline(time.Now().Add(share))
		}
		began := time.Now()
		if _, err = conn.Write(packed); err == nil {
			q.answer, err = receive(conn, question)
		}
		q.latency = time.Since(began)
		var timeout net.Error
		if ctx.Err() != nil || !errors.As(err, &timeout) || !timeout.Timeout() {
			break
		}
	}
	return q.networkError("asking", err)
}

// receive waits for the response to a query. It ignores other datagrams, which may answer an
// earlier query or be forged.
func receive(conn net.Conn, question *dns.Msg) (*dns.Msg, error) {
	buf := make([]byte, 64<<10)
	for {
		n, err := conn.Read(buf)
		if err != nil {
			return nil, err
		}
		if answer, err := parseResponse(buf[:n], question); answer != nil || err != nil {
			return answer, err
		}
	}
}

// parseResponse parses a response. It returns nil if the packet does not answer the query, and an error if
// its ID matches but it is malformed.
func parseResponse(packet []byte, question *dns.Msg) (*dns.Msg, error) {
	if len(packet) < 2 || binary.BigEndian.Uint16(packet) != question.Id {
		return nil, nil
	}
	answer := new(dns.Msg)
	if err := answer.Unpack(packet); err != nil {
		return nil, fmt.Errorf("the answer cannot be read: %w", err)
	}
	switch {
	case !answer.Response || answer.Opcode != dns.OpcodeQuery:
		return nil, nil
	case len(answer.Question) == 0 && answer.Rcode != dns.RcodeSuccess: // some servers omit the question in errors
		return answer, nil
	case len(answer.Question) != 1 || !sameQuestion(answer.Question[0], question.Question[0]):
		return nil, nil
	}
	return answer, nil
}

func sameQuestion(a, b dns.Question) bool {
	return a.Qtype == b.Qtype && a.Qclass == b.Qclass && strings.EqualFold(a.Name, b.Name)
}

func (q *query) overStream(ctx context.Context) error {
	began := time.Now()
	conn, err := q.dial(ctx, "tcp")
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	to := conn
	if q.options.transport == transportTLS {
		secure := tls.Client(conn, q.options.verification.Config(q.options.endpoint.Host, func(c devices.Certificate) { q.certificate = c }))
		if err := secure.HandshakeContext(ctx); err != nil {
			return q.networkError("TLS with", err)
		}
		to = secure
	}
	question := q.question()
	packed, err := question.Pack()
	if err != nil {
		return err
	}
	if q.options.transport != transportUDP {
		q.attempts = 1
	}
	if _, err := to.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(packed))), packed...)); err != nil {
		return q.networkError("asking", err)
	}
	var length [2]byte
	if _, err := io.ReadFull(to, length[:]); err != nil {
		return q.networkError("waiting for the answer of", err)
	}
	packet := make([]byte, binary.BigEndian.Uint16(length[:]))
	if _, err := io.ReadFull(to, packet); err != nil {
		return q.networkError("reading the answer of", err)
	}
	q.latency = time.Since(began)
	answer, err := parseResponse(packet, question)
	if answer == nil && err == nil {
		err = errors.New("the response does not match the query")
	}
	q.answer = answer
	return q.networkError("asking", err)
}

func (q *query) dial(ctx context.Context, network string) (net.Conn, error) {
	conn, err := egress.Dial(ctx, network, q.options.endpoint.String())
	if err != nil {
		return nil, q.networkError("connecting to", err)
	}
	q.server = conn.RemoteAddr().String()
	return conn, nil
}

func (q *query) networkError(what string, err error) error {
	return devices.NetworkError(what+" "+q.options.endpoint.String(), err)
}

// question builds the query, with a new random ID for each transport.
func (q *query) question() *dns.Msg {
	m := new(dns.Msg)
	m.SetQuestion(q.options.name, q.options.recordType)
	m.RecursionDesired = q.options.recursion
	m.SetEdns0(ednsBufferSize, false)
	return m
}

// checkAnswer compares the answer with what is expected.
func (q *query) checkAnswer() error {
	o := q.options
	have := map[string]bool{}
	for _, record := range q.answer.Answer {
		if record.Header().Rrtype == o.recordType {
			text := dataOf(record)
			q.answers = append(q.answers, text)
			have[normalize(o.recordType, text)] = true
		}
	}
	slices.Sort(q.answers)
	code, wanted := q.rcode(), o.rcode
	if wanted == noData {
		wanted = dns.RcodeToString[dns.RcodeSuccess]
	}
	var missing, others []string
	for _, e := range o.expected {
		if !have[e] {
			missing = append(missing, e)
		}
	}
	for _, text := range q.answers {
		if o.exactly && !slices.Contains(o.expected, normalize(o.recordType, text)) {
			others = append(others, text)
		}
	}
	q.matches = len(missing) == 0 && len(others) == 0
	kind := dns.TypeToString[o.recordType]
	switch {
	case code != wanted:
		return fmt.Errorf("the answer is %s", code)
	case o.rcode == noData && len(q.answers) > 0:
		return fmt.Errorf("there are %d records of the type %s, and none is expected", len(q.answers), kind)
	case o.rcode != noData && code == dns.RcodeToString[dns.RcodeSuccess] && len(q.answers) == 0:
		return fmt.Errorf("there is no record of the type %s", kind)
	case len(missing) > 0:
		return fmt.Errorf("the DNS response lacks %s", listFirstFew(missing))
	case len(others) > 0:
		return fmt.Errorf("the DNS response contains %s, which is not expected", listFirstFew(others))
	}
	return nil
}

// listFirstFew lists the first few texts, for an error message.
func listFirstFew(texts []string) string {
	const maxCount, maxLength = 3, 80
	var parts []string
	for i, text := range texts {
		if i == maxCount {
			parts = append(parts, fmt.Sprintf("%d others", len(texts)-maxCount))
			break
		}
		parts = append(parts, fmt.Sprintf("%.*s", maxLength, text))
	}
	return strings.Join(parts, ", ")
}

func (q *query) rcode() string {
	if name, known := dns.RcodeToString[q.answer.Rcode]; known {
		return name
	}
	return fmt.Sprintf("RCODE%d", q.answer.Rcode)
}

// dataOf is a record without its name, class, type and time to live.
func dataOf(record dns.RR) string {
	text := strings.TrimPrefix(record.String(), record.Header().String())
	return strings.Join(strings.Split(text, "\t"), " ")
}

// normalize prepares a record's text for comparison: names ignore case and the final dot.
func normalize(kind uint16, text string) string {
	if kind == dns.TypeTXT || kind == dns.TypeCAA {
		return text
	}
	return strings.TrimSuffix(strings.ToLower(strings.Join(strings.Fields(text), " ")), ".")
}

// updates returns the query's results. After a success it includes every variable, and marks those
// that do not apply as not configured.
func (q *query) updates(all bool) []devices.Update {
	now := model.TimeOf(time.Now())
	var batch []devices.Update
	add := func(variable int, known bool, v model.Value) {
		switch {
		case known:
			batch = append(batch, devices.Update{Variable: variable, Value: v, Source: now})
		case all:
			none := model.Quality{Level: model.Uncertain, Reason: model.ReasonNotSet}
			batch = append(batch, devices.Update{Variable: variable, Quality: none, Source: now})
		}
	}
	if answered := q.answer != nil; answered {
		add(variableRcode, answered, model.String(q.rcode()))
		add(variableLatency, answered, model.Duration(q.latency))
		add(variableAnswers, answered, model.String(strings.Join(q.answers, "\n")))
		add(variableCount, answered, model.Int64(int64(len(q.answers))))
		ttl, found := minTTL(q.answer.Answer)
		add(variableTTLMin, found, model.Duration(ttl))
		add(variableAuthoritative, answered, model.Bool(q.answer.Authoritative))
		serial, found := serialOf(q.answer.Answer)
		add(variableSOASerial, found, model.Int64(serial))
		add(variableMatches, len(q.options.expected) > 0, model.Bool(q.matches))
		add(variableTruncated, answered, model.Bool(q.truncated))
	}
	add(variableAttemptsUsed, true, model.Int64(int64(q.attempts)))
	add(variableServerAddress, q.server != "", model.String(q.server))
	if all || q.certificate.Leaf != nil {
		batch = append(batch, devices.CertificateUpdates(firstCertificate, q.certificate, now)...)
		batch = append(batch, devices.FirstExpiryUpdates(variableFirstExpiry, q.certificate.FirstToExpire, now)...)
	}
	return batch
}

func minTTL(records []dns.RR) (lowest time.Duration, found bool) {
	for _, r := range records {
		if ttl := time.Duration(r.Header().Ttl) * time.Second; !found || ttl < lowest {
			lowest, found = ttl, true
		}
	}
	return lowest, found
}

func serialOf(records []dns.RR) (int64, bool) {
	for _, r := range records {
		if soa, is := r.(*dns.SOA); is {
			return int64(soa.Serial), true
		}
	}
	return 0, false
}
