package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/collection/devicehub"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// loopbackSubnet is the first three bytes of loopback addresses, which have the usual ports free.
type loopbackSubnet string

func newLoopbackSubnet() loopbackSubnet {
	return loopbackSubnet(fmt.Sprintf("127.%d.%d", 100+rand.IntN(100), rand.IntN(256)))
}

// of replaces each # with the subnet.
func (s loopbackSubnet) of(text string) string { return strings.ReplaceAll(text, "#", string(s)) }

func (s loopbackSubnet) listen(t *testing.T, address string) net.Listener {
	l, err := net.Listen("tcp", s.of(address))
	if errors.Is(err, os.ErrPermission) {
		needs.Root(t)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func (s loopbackSubnet) serve(t *testing.T, address, page string) {
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, page) })}
	l := s.listen(t, address)
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
}

// scanRows scans as a user, and returns the given columns of each row as a line.
func scanRows(ctx context.Context, n *Node, by access.Principal, columns string, arguments ...model.Argument) (string, error) {
	response, err := n.Router().Execute(ctx, by, router.Request{Op: controller.OpCall, Path: controller.DevicesPath, Name: devicehub.FunctionScan, Arguments: arguments})
	if err != nil {
		return "", err
	}
	found := devices.Argument(response.Results, "found").Table()
	lines := make([]string, len(found.Rows))
	for column := range strings.FieldsSeq(columns) {
		for i, cell := range cells(found, column) {
			lines[i] = strings.TrimSpace(lines[i] + " " + cell)
		}
	}
	return strings.Join(lines, "\n"), nil
}

// TestScanFindsWhatProposeDoes: each machine has one row, with the best way to monitor it.
func TestScanFindsWhatProposeDoes(t *testing.T) {
	t.Parallel()
	n, subnet := makeNodeWith(t, "berlin", nil), newLoopbackSubnet()
	subnet.serve(t, "#.1:9100", fullLinuxHost)
	subnet.serve(t, "#.2:9100", fullLinuxHost)
	subnet.serve(t, "#.3:9100", fullLinuxHost)
	subnet.serve(t, "#.4:8080", "<p>Shop")
	createFromText(t, n.Node, "/devices/old", "tcp", subnet.of("address=#.3:22"), "enabled=false")
	list := textArgument("addresses", subnet.of("#.1-#.3, #.1:9100\nhttp://#.4:8080/a http://#.4:8080/b http://#.4:8081/"))
	expect := func(want string, more ...model.Argument) {
		t.Helper()
		got, err := scanRows(t.Context(), n.Node, administrator, "target outcome kind profile name", append(more, list)...)
		if got != subnet.of(want) {
			t.Errorf("got %v\n%s\nwant\n%s", err, got, subnet.of(want))
		}
	}

	expect(`#.1 created prometheus node-exporter web1
#.2 created prometheus node-exporter web1-2
#.3 monitored prometheus node-exporter web1-3
http://#.4:8080/a created http #.4-8080-a
http://#.4:8080/b created http #.4-8080-b
http://#.4:8081/ silent http #.4-8081`, model.Argument{Name: "create", Value: model.Bool(true)}, textArgument("under", "/devices/hall"))

	got, err := scanRows(t.Context(), n.Node, administrator, "outcome device", textArgument("addresses", subnet.of("#.2 #.3 http://#.4:8080/b/")))
	if want := subnet.of("monitored /devices/hall/web1-2\nmonitored /devices/old\nmonitored /devices/hall/#.4-8080-b"); got != want {
		t.Errorf("got %v\n%s\nwant\n%s", err, got, want)
	}

	for name, rules := range map[string][]access.Rule{
		"builder": {rule("/devices/old", model.RightNone), rule("/devices/**", model.RightConfigure)},
		"scanner": {rule("/devices", model.RightConfigure)},
	} {
		settings := []model.Argument{textArgument(auth.SettingPassword, "correct horse"), {Name: auth.SettingRules, Value: auth.RulesValue(rules)}}
		if _, err := n.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/" + name), Kind: controller.KindUser, Arguments: settings}); err != nil {
			t.Fatal(err)
		}
	}
	scanAs := func(user string) (string, error) {
		by := access.Principal{Chain: access.Chain{Person: access.Person{Name: user}}}
		return scanRows(t.Context(), n.Node, by, "outcome", textArgument("addresses", subnet.of("#.3")))
	}
	if got, err := scanAs("builder"); got != "new" {
		t.Errorf("a hidden device shows as %q, %v", got, err)
	}
	if got, err := scanAs("scanner"); model.KindOf(err) != model.KindDenied {
		t.Errorf("a user who may create no device gets %q, %v", got, err)
	}
}

// TestScanSendsNothingToAPrinter: not even if a list names its port.
func TestScanSendsNothingToAPrinter(t *testing.T) {
	t.Parallel()
	n, subnet := makeNodeWith(t, "berlin", nil), newLoopbackSubnet()
	var printed atomic.Int64
	for address := range strings.FieldsSeq("#.1:515 #.1:9100 #.1:9101 #.2:631 #.2:9100 #.2:9102") {
		l := subnet.listen(t, address)
		go func() {
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				// It stays open until it has counted, so a request cannot end before that.
				size, _ := conn.Read(make([]byte, 4096))
				printed.Add(int64(size))
				_ = conn.Close()
			}
		}()
	}

	list := subnet.of("#.0/30 #.1:515 #.1:9101 #.2:9102 http://#.1:9100/ https://#.2:9100/metrics #.2:9100/metrics")
	notes, err := scanRows(t.Context(), n.Node, administrator, "target note", textArgument("addresses", list))
	if err != nil || printed.Load() > 0 {
		t.Fatalf("%d bytes were printed: %v", printed.Load(), err)
	}
	if got := strings.Count(notes, "be a printer"); got != 8 {
		t.Errorf("%d of 8 rows say what was left out:\n%s", got, notes)
	}
}

func TestScanGivesEachURLARowAndALabel(t *testing.T) {
	t.Parallel()
	n, subnet := makeNodeWith(t, "berlin", nil), newLoopbackSubnet()
	subnet.serve(t, "#.1:8080", "<p>Shop")
	expect := func(pages, columns, want string) {
		t.Helper()
		list := textArgument("addresses", subnet.of(strings.ReplaceAll(pages, "@", "http://#.1:8080")))
		got, err := scanRows(t.Context(), n.Node, administrator, columns, list, model.Argument{Name: "create", Value: model.Bool(true)})
		if got != subnet.of(want) {
			t.Errorf("got %v\n%s\nwant\n%s", err, got, subnet.of(want))
		}
	}

	expect("@/b/ @/b @/a @/a?x=1,2", "outcome label", "created #.1:8080/b/\ncreated #.1:8080/b\ncreated #.1:8080/a\ncreated #.1:8080/a (2)")
	expect("@/a?token=secret", "name label", "#.1-8080-a-3 #.1:8080/a (3)")
	expect("@/b @/b/", "outcome device", "monitored /devices/#.1-8080-b-2\nmonitored /devices/#.1-8080-b")
	expect("@ @/", "label note", "#.1:8080 It also answers as http://#.1:8080/.")
}
