package peering

import (
	"fmt"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/delta"
	"banyan/proto/linkv1"
	"banyan/tree/subscription"

	pb "google.golang.org/protobuf/proto"
)

// plainFrame returns a frame as a consumer without differences would get it.
func plainFrame(t testing.TB, d *delta.Decoder, frame []byte) *proto.RawFrame {
	raw := &proto.RawFrame{Bytes: frame}
	if len(raw.Differences()) == 0 {
		return raw
	}
	var s proto.Samples
	d.Limit = maxRemembered
	if err := d.Decode(&s, raw.Differences()); err != nil {
		t.Fatal(err)
	}
	_, through, conflated, _ := raw.LiveSamples()
	return &proto.RawFrame{Bytes: proto.AppendLiveSamples(nil, s.Append(nil), through, conflated)}
}

func TestUnchangedValuesCostLittleAndKeepTheirTimes(t *testing.T) {
	pollBytes := func(offered bool) int {
		hq, berlin := newNode("hq"), newNode("berlin")
		poll := func(ports int, at model.Time) {
			for i := range ports {
				berlin.publish(fmt.Sprint("/p", i), float64(i)/7, "GigabitEthernet1/0/1 to the core switch", at)
			}
		}
		for i := range 50 {
			berlin.put(fmt.Sprint("/p", i))
		}
		w := joinHeard(t, mirrorOf(hq, berlin, "/b"), berlin, 100*second, func(frame pb.Message) {
			if f, _ := frame.(*linkv1.ConsumerFrame); f.GetHello() != nil && !offered {
				f.GetHello().DifferencesMemory = 0
			}
		})
		defer w.provider.Close()
		poll(50, 5)
		w.settle()

		w.bytes = 0
		poll(49, 6)
		w.settle()
		for port, source := range map[string]model.Time{"/b/p48": 6, "/b/p49": 5} {
			if r, _ := hq.tree.Read(model.Address{Path: model.MustPath(port), Name: "load"}); r.Sample.Source != source {
				t.Errorf("%s was last read at %d, not at %d", port, source, r.Sample.Source)
			}
		}
		return w.bytes
	}
	if plain, small := pollBytes(false), pollBytes(true); small*5 > plain {
		t.Errorf("a poll takes %d bytes as differences, and %d otherwise", small, plain)
	}
}

func TestWhichBatchesAreDifferences(t *testing.T) {
	s := proto.Samples{Keys: []uint32{1}, Bits: []uint64{1 << 40 / 3}, Source: []model.Time{0}}
	d, now := differences{limit: maxRemembered}, 100*second
	sizeAfter := func(pause time.Duration, samples int) int {
		now += model.Time(pause)
		return len(d.encode(&subscription.Batch{Encoded: s.Append(nil), Samples: samples}, now))
	}
	whole := sizeAfter(0, 1)
	for range 3 {
		if size := sizeAfter(10*time.Second, 500_000); size == 0 || size >= whole {
			t.Fatalf("the poll of a large site has size %d", size)
		}
	}
	for range 100 {
		if sizeAfter(time.Second, 1_000_000) > 0 || sizeAfter(0, 1) > 0 {
			t.Fatal("a flood is sent as differences")
		}
	}
	if sizeAfter(4*time.Second, 1) == 0 {
		t.Error("batches stay plain after a flood")
	}
	if sizeAfter(reviewEvery, 1) >= whole {
		t.Error("values in use are forgotten")
	}
	s.Keys[0] = 1000
	sizeAfter(reviewEvery, 1)
	s.Keys[0] = 1
	if sizeAfter(reviewEvery, 1) != whole {
		t.Error("unused values are remembered for ever")
	}
	s.Boxed = []proto.Boxed{{Value: model.Bytes(make([]byte, delta.MaxValueBytes))}}
	if sizeAfter(time.Second, 1) > 0 {
		t.Error("a batch that the consumer would refuse is sent as differences")
	}
}
