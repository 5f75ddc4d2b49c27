package coap

import (
	"context"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/command/commandtest"
	"banyan/internal/testing/needs"
	"banyan/model"

	"github.com/plgd-dev/go-coap/v3/message"
	"github.com/plgd-dev/go-coap/v3/message/codes"
	"github.com/plgd-dev/go-coap/v3/message/pool"
	"github.com/plgd-dev/go-coap/v3/udp/coder"
)

// serveEquipment counts a retransmission with the same message ID once, as RFC 7252, 4.5 has it.
func serveEquipment(socket net.PacketConn, e *commandtest.Equipment) {
	seen := map[int32]bool{}
	for {
		datagram, request := make([]byte, 2048), pool.NewMessage(context.Background())
		n, from, err := socket.ReadFrom(datagram)
		if err != nil {
			return
		}
		if _, err := request.UnmarshalWithDecoder(coder.DefaultCoder, datagram[:n]); err != nil {
			continue
		}
		if request.Code() == codes.PUT && !seen[request.MessageID()] {
			seen[request.MessageID()] = true
			body, _ := request.ReadBody()
			value, _ := strconv.Atoi(string(body))
			e.Command(value)
		}

		if value, answers := e.Read(); answers {
			m := pool.NewMessage(context.Background())
			m.SetType(message.Acknowledgement)
			m.SetMessageID(request.MessageID())
			m.SetToken(request.Token())
			m.SetCode(codes.Content)
			m.SetBody(strings.NewReader(strconv.Itoa(value)))
			raw, _ := m.MarshalWithEncoder(coder.DefaultCoder)
			_, _ = socket.WriteTo(raw, from)
		}
	}
}

func TestCommandContract(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	commandtest.Run(t, func(t *testing.T, b commandtest.Behaviour) commandtest.Rig {
		socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = socket.Close() })
		e := &commandtest.Equipment{Behaviour: b}
		go serveEquipment(socket, e)

		profile := devicetest.Profile(t, Check, "kind: coap\npoints: {setpoint: {resource: /r, type: float64, writable: true, confirm_within: 2s}}")
		d, err := Driver{Profiles: profile}.Open(devices.Settings{
			"url": model.String("coap://" + socket.LocalAddr().String()), "profile": model.String("p"), "timeout": model.Duration(5 * time.Second),
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = d.Close() })
		e.Ready()
		return commandtest.Rig{Received: e.Received, Write: func(ctx context.Context) error {
			return d.Write(ctx, variablesOwn, model.Float64(commandtest.Wanted), devicetest.NewRecorder(d.(*device).Shape()))
		}}
	})
}
