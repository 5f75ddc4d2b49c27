package devicehub

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"

	"banyan/model"
)

// Ports that tell printers from computers. The test only connects to them, and sends nothing.
const (
	portLinePrinter   = 515
	portIPP           = 631
	portSSH           = 22
	portRemoteDesktop = 3389
)

// isPrintPort reports whether a printer may treat any bytes on a port as a print job. Print servers
// number their raw ports from 9100 on.
func isPrintPort(port uint16) bool { return port == portLinePrinter || port >= 9100 && port <= 9109 }

// port returns the port that the address names, or 0.
func (a parsedAddress) port() uint16 {
	if a.url == nil {
		return a.Port
	}
	port, _ := strconv.ParseUint(a.url.Port(), 10, 16) // 0 if there is none
	return uint16(port)
}

// printerTest decides whether a host may be sent a request on a print port.
type printerTest struct {
	at parsedAddress
	// strict is for scans, where no user has checked each address. The host must then show that it is
	// not a printer. Otherwise it is enough that it shows no sign of being one.
	strict bool
	// agent is the host's SNMP agent with the default community, unless that is a candidate anyway.
	agent []*candidate

	spooler, ipp candidate
}

// begin looks for the services of a printer.
func (t *printerTest) begin(ctx context.Context, poll pollFunc) {
	var polls sync.WaitGroup
	polls.Go(func() { t.spooler = t.connect(ctx, portLinePrinter, poll) })
	if t.strict {
		polls.Go(func() { t.ipp = t.connect(ctx, portIPP, poll) })
	}
	pollKinds(ctx, t.agent, poll)
	polls.Wait()
}

func (t *printerTest) connect(ctx context.Context, port uint16, poll pollFunc) candidate {
	c := candidate{kind: "tcp", address: t.at.withPort(port)}
	poll(ctx, &c)
	return c
}

// verdict returns nil if the request may be sent, given the other candidates' outcomes. withheld
// is false if the port turns out to be closed anyway.
func (t *printerTest) verdict(ctx context.Context, others []*candidate, poll pollFunc) (withheld bool, err error) {
	others = slices.Concat(others, t.agent)
	isPrinter := func(c *candidate) bool { return slices.Contains(c.trial.Profiles, "printer") }
	if t.spooler.answered() || slices.ContainsFunc(others, isPrinter) {
		return true, model.Errorf(model.KindUnsupported, "not tried, because the host seems to be a printer")
	}
	if !t.strict {
		return false, nil
	}

	// A firewall may hide the ports of a printer, so only a refusal shows that they are closed.
	refused := func(c *candidate) bool { return strings.Contains(c.problem(), "refused: ") }
	isAgent := func(c *candidate) bool { return c.kind == "snmp" && c.works() }
	hasNoSpooler := refused(&t.spooler) && refused(&t.ipp)
	isOtherEquipment := !t.ipp.answered() && slices.ContainsFunc(others, isAgent)
	if hasNoSpooler || isOtherEquipment {
		return false, nil
	}

	if !t.ipp.answered() { // most such addresses are simply not in use
		raw := t.connect(ctx, cmp.Or(t.at.port(), portNodeExporter), poll)
		if !raw.answered() {
			return false, cmp.Or(raw.err, context.Canceled)
		}
	}
	for _, port := range []uint16{portSSH, portRemoteDesktop} {
		login := t.connect(ctx, port, poll)
		if login.answered() {
			return false, nil
		}
	}
	return true, model.Errorf(model.KindUnsupported, "not tried, because the host may be a printer")
}
