package server

import (
	"io"
	"net"
	"strings"
	"testing"

	"banyan/internal/testing/porttest"
	"banyan/model"
)

// A crash must not make the broker forget a lock whose list a forged one has replaced.
func TestLocksAreStoredBeforeTheirListIsAcknowledged(t *testing.T) {
	t.Parallel()
	n, address := startNode(t), porttest.Reserve(t)
	n.user("gateway", rule("/devices/**", model.RightOperate))
	n.ok(n.token, "create /devices/broker mqtt-broker", "listen="+address, "anonymous_user=gateway")
	n.until("/devices/broker:state", "ok")
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	const connect, publishAtLeastOnce = 0x10, 0x32
	const list = `[{"friendly_name":"door","definition":{"exposes":[{"type":"lock"}]}}]`
	packet := func(kind byte, body string) string { return string([]byte{kind, byte(len(body))}) + body }
	sent := packet(connect, "\x00\x04MQTT\x04\x02\x00\x3c\x00\x01z") + packet(publishAtLeastOnce, "\x00\x10z/bridge/devices\x00\x01"+list)
	if _, err := io.WriteString(conn, sent); err != nil {
		t.Fatal(err)
	}
	acknowledgements := make([]byte, 8)
	if _, err := io.ReadFull(conn, acknowledgements); err != nil {
		t.Fatal(err)
	}

	stored := ""
	err = n.store.Records(t.Context(), "broker-locks", "", func(_ string, value []byte) error {
		stored += string(value)
		return nil
	})
	if err != nil || !strings.Contains(stored, "z/door") {
		t.Errorf("the known locks are %q, %v", stored, err)
	}
}
