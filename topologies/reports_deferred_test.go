package topologies

import (
	"fmt"
	"net"
	"net/textproto"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// deferringServer is an SMTP server that defers full@example.com until it is told otherwise.
type deferringServer struct {
	mu       sync.Mutex // guards the rest
	accepts  bool
	received map[string]int // by mailbox
}

func (s *deferringServer) serve(conn net.Conn) {
	text := textproto.NewConn(conn)
	defer text.Close()

	var to []string
	for reply := "220 ready"; text.PrintfLine("%s", reply) == nil; {
		line, err := text.ReadLine()
		if err != nil {
			return
		}
		if line == "DATA" {
			_ = text.PrintfLine("354 go on")
			_, _ = text.ReadDotBytes()
		}

		s.mu.Lock()
		reply = "250 ok"
		switch address, isRecipient := strings.CutPrefix(line, "RCPT TO:<"); {
		case isRecipient && strings.HasPrefix(address, "full@") && !s.accepts:
			reply = "452 mailbox full"
		case isRecipient:
			to = append(to, address[:strings.Index(address, "@")])
		case line == "DATA":
			for _, mailbox := range to {
				s.received[mailbox]++
			}
		case line == "QUIT":
			reply = "221 bye"
		}
		s.mu.Unlock()
	}
}

func (s *deferringServer) expect(n *alertNetwork, want string) {
	n.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	n.same("mails", fmt.Sprint(s.received), want)
}

func TestDeferredReportIsRetriedAndIsAnAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	smtp := &deferringServer{received: map[string]int{}}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go smtp.serve(conn)
		}
	}()

	inNetworkOf(t, "network: mail\nnodes:\n  hq: {}\n", func(n *alertNetwork) { // it is 03:04
		n.create("hq", "/channels/mail", "email", "server="+listener.Addr().String(), "tls=none", "from=hq@example.com", "to=ops@example.com, full@example.com")
		n.create("hq", "/reports/daily", "availability-report", "channel=/channels/mail", "format=csv", "timezone=UTC", "schedule=5,45 3 * * *")
		n.expect(35*time.Minute, "hq", "the report /reports/daily is not delivered: the mail server has deferred the mail to full@example.com; it is retried")
		smtp.expect(n, "map[ops:1]")
		n.contains("doctor", n.invoke("hq", "/system", "doctor").String(), "/reports/daily is failing: the mail server has deferred")

		time.Sleep(7 * time.Minute)
		smtp.expect(n, "map[ops:2]")

		smtp.mu.Lock()
		smtp.accepts = true
		smtp.mu.Unlock()
		n.restart("hq")
		n.expect(5*time.Minute, "hq")
		smtp.expect(n, "map[full:2 ops:2]")
	})
}
