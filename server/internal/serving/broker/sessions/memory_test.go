package sessions

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/serving/broker/packet"
)

// withMemory returns a state whose messages may take 100,000 bytes, and the losses that it reports.
func withMemory(t *testing.T) (*State, *[]string) {
	var losses []string
	st, err := Load(Config{
		MaxQueued: 1000, MaxQueuedBytes: 1 << 30, MaxExpiry: time.Hour, Memory: func() int64 { return 100_000 },
		Lost: func(_ Key, _ int, why string) { losses = append(losses, why) },
	}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	return st, &losses
}

func TestQueueOfAnAbsentClientStaysWithinMemory(t *testing.T) {
	st, losses := withMemory(t)
	key, client := Key{"owner", "away"}, &anyone{}
	st.Attach(Terms{Key: key, Rights: client, Conn: client, Expiry: time.Hour})
	_ = st.Find(key).Subscribe(packet.Subscription{Filter: "#", Options: 1})
	st.Find(key).Detach(true)

	for published := 1; published <= 10; published++ {
		if _, err := st.Publish(&Message{Topic: "camera", Payload: make([]byte, 10_000), QoS: 1}, nil); err != nil {
			t.Fatal(err)
		}
		if ended := st.Find(key) == nil; ended != (published == 10) {
			t.Fatalf("after %d messages, whether the session has ended is %v", published, ended)
		}
	}
	if len(*losses) != 1 || !strings.Contains((*losses)[0], "memory limit") {
		t.Errorf("the reported losses are %q", *losses)
	}
}

func TestRetainedMessagesStayWithinMemory(t *testing.T) {
	st, _ := withMemory(t)
	retain := func(camera int) error {
		_, err := st.Publish(&Message{Topic: fmt.Sprint("camera/", camera), Payload: make([]byte, 10_000), Retain: true}, nil)
		return err
	}
	for camera := range 9 {
		if err := retain(camera); err != nil {
			t.Fatal(err)
		}
	}
	if err := retain(9); model.KindOf(err) != model.KindExhausted {
		t.Errorf("one more than fits: %v", err)
	}

	st.cfg.Memory = func() int64 { return 1000 }
	if err := retain(0); err != nil {
		t.Errorf("replacing one after the limit was lowered: %v", err)
	}
}

func TestLoadedMessagesDoNotHoldTheJournal(t *testing.T) {
	st, _ := load(nil)
	key, client := Key{"owner", "away"}, &anyone{}
	will := &Will{Message: Message{Topic: "will", Payload: []byte("gone")}, Delay: time.Hour}
	st.Attach(Terms{Key: key, Rights: client, Conn: client, Expiry: time.Hour, Will: will})
	_ = st.Find(key).Subscribe(packet.Subscription{Filter: "queued", Options: 1})
	_, _ = st.Publish(&Message{Topic: "queued", Payload: []byte("one"), QoS: 1}, nil)
	_, _ = st.Publish(&Message{Topic: "retained", Payload: []byte("two"), Retain: true}, nil)

	changes, _ := st.Changes(true)
	loaded, err := load(changes)
	if err != nil {
		t.Fatal(err)
	}
	clear(changes)
	if got, want := durable(loaded), durable(st); got != want {
		t.Errorf("after the journal was overwritten, the state is\n%s\nand not\n%s", got, want)
	}
}
