package bacnet

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

func TestChangedAddressIsFollowed(t *testing.T) {
	for _, address := range []string{"address=10.0.0.5", "address="} {
		inSite(t, func(s *site) {
			d := airHandler(simulated.Options{})
			stop := s.serve("10.0.0.5", simulated.Server{Direct: d})
			r := s.start(address)
			pass(11 * time.Second)

			// Another controller with the same objects gets its address.
			stop()
			other := simulated.NewDevice(77, "Boiler", simulated.Options{})
			other.Add(supply, "Flow", simulated.Value(wire.Real(80)))
			other.Add(valve, "Gas")
			s.serve("10.0.0.5", simulated.Server{Direct: other})
			s.has(r.set(valve, model.Float64(100)), "nothing was written")
			s.equal(other.Get(valve, wire.PresentValue), 0)
			pass(25 * time.Second)
			r.shows("analog-input-1:value 21.3 bad/no-response", "last_error ~the device there has instance 77")

			r.stop()
			s.serve("10.0.0.6", simulated.Server{Direct: d})
			r.resume()
			pass(5 * time.Second)
			d.Set(supply, wire.PresentValue, wire.Real(19))
			r.shows("bound_to 10.0.0.6:47808", "analog-input-1:value 19")
			s.equal(r.events(), "the device has moved from 10.0.0.5:47808 to 10.0.0.6:47808")
		})
	}
}

func TestDuplicateInstanceIsNotFollowed(t *testing.T) {
	for want, arrange := range map[string]func(*site, *simulated.Device){
		"is at 10.0.0.6":         func(_ *site, twin *simulated.Device) { twin.Set(twin.ID(), wire.SerialNumber, wire.Text("other")) },
		"if it is the right one": func(s *site, _ *simulated.Device) { s.start("address=10.0.0.6") },
		"2 devices have instance 1234": func(s *site, _ *simulated.Device) {
			s.serve("10.0.0.7", simulated.Server{Direct: airHandler(simulated.Options{})})
		},
	} {
		inSite(t, func(s *site) {
			twin := airHandler(simulated.Options{})
			twin.Set(supply, wire.PresentValue, wire.Real(99))
			s.serve("10.0.0.6", simulated.Server{Direct: twin})
			arrange(s, twin)
			stop := s.serve("10.0.0.5", simulated.Server{Direct: airHandler(simulated.Options{})})
			r := s.start()
			pass(time.Minute)
			stop()
			pass(5 * time.Minute)
			r.shows("analog-input-1:value 21.3 bad/no-response", "last_error ~"+want)
		})
	}
}

func TestRouterOnAnotherSubnet(t *testing.T) {
	inSite(t, func(s *site) {
		s.serve("10.0.9.5", simulated.Server{Routed: trunk(3, simulated.Options{}, nil)})
		unheard := s.start("address=10.0.9.5", "instance=101")
		static := s.start("address=10.0.9.5", "instance=102", "network=5", "mac=2")
		wrong := s.start("address=10.0.9.5", "instance=100", "network=6", "mac=0")
		pass(time.Minute)
		unheard.shows("last_error ~no answer to Who-Is")
		static.shows("analog-input-1:value 2")
		wrong.shows("last_error ~the router does not know network 6")
	})
}

func TestRouterWithoutADevice(t *testing.T) {
	inSite(t, func(s *site) {
		s.serve("10.0.0.5", simulated.Server{Routed: trunk(20, simulated.Options{}, nil)})
		var rooms []*running
		for i := range 20 {
			rooms = append(rooms, s.start(fmt.Sprint("instance=", 100+i), "network_rate=1000"))
		}
		pass(5 * time.Second)
		for i, room := range rooms {
			room.shows(fmt.Sprint("analog-input-1:value ", i))
		}
	})
}

func TestSlowDeviceThatIgnoresWhoIs(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		d.SetHook(func(r request, run execute) *wire.APDU {
			if r.Type == wire.UnconfirmedRequest {
				return nil
			}
			time.Sleep(2 * time.Second)
			return run()
		})
		r := s.monitor(d)
		pass(time.Minute)
		r.shows("analog-input-1:value 21.3")
	})
}

func TestPortIsTaken(t *testing.T) {
	inSite(t, func(s *site) {
		s.serve("10.0.0.1", simulated.Server{})
		s.monitor(airHandler(simulated.Options{})).shows("analog-input-1:value 21.3", "local_address 10.0.0.1:50000")
		searching, fixed := s.start("address="), s.start("listen=:47808")
		pass(5 * time.Second)
		searching.shows("last_error ~the node does not listen on port 47808")
		fixed.shows("last_error ~address already in use")
	})
}

// bbmd serves one foreign device at 10.0.9.2, and returns when its registration ends.
func (s *site) bbmd() *atomic.Int64 {
	conn, err := s.listen(at("10.0.9.2"))
	s.must(err)
	s.Cleanup(func() { conn.Close() })

	var expires atomic.Int64
	go func() {
		var foreign netip.AddrPort
		for buffer := make([]byte, wire.MaxFrame); ; {
			n, sender, err := conn.ReadFrom(buffer)
			if err != nil {
				return
			}
			f, _ := wire.DecodeFrame(buffer[:n])
			from := sender.(*net.UDPAddr).AddrPort()
			to := map[byte]netip.AddrPort{wire.LinkDistribute: at("10.0.9.255"), wire.LinkBroadcast: foreign}[f.Function]
			switch {
			case f.Function == wire.LinkRegister:
				foreign = from
				expires.Store(time.Now().Unix() + int64(f.Payload[0])<<8 + int64(f.Payload[1]))
				s.send(packet{at("10.0.9.2"), from, wire.Frame{Payload: []byte{0, 0}}.Encode()})
			case to.IsValid() && time.Now().Unix() < expires.Load():
				f.Function, f.Origin = wire.LinkForwarded, from
				s.send(packet{at("10.0.9.2"), to, f.Encode()})
			}
		}
	}()
	return &expires
}

func TestForeignDevice(t *testing.T) {
	inSite(t, func(s *site) {
		expires := s.bbmd()
		s.serve("10.0.9.5", simulated.Server{Routed: trunk(3, simulated.Options{}, nil)})
		r, refused := s.start("address=", "instance=102", "bbmd=10.0.9.2"), s.start("address=", "instance=101", "bbmd=10.0.9.5")
		pass(time.Hour)
		r.shows("analog-input-1:value 2", "warning ")
		refused.shows("last_error ~does not accept foreign devices")
		s.equal(expires.Load() > time.Now().Unix(), true)
	})
}

func TestSurvey(t *testing.T) {
	inSite(t, func(s *site) {
		s.bbmd()
		s.serve("10.0.0.5", simulated.Server{Direct: airHandler(simulated.Options{}), Routed: trunk(2, simulated.Options{}, nil)})
		s.serve("10.0.9.5", simulated.Server{Direct: simulated.NewDevice(9, "Far", simulated.Options{}), Routed: trunk(1, simulated.Options{}, nil)})
		survey := func(subnet string, hints ...string) string {
			addresses, _ := devices.Addresses(subnet)
			found, err := s.driver.Survey(s.Context(), addresses, settingsOf(t, hints...), 2*time.Second)
			var texts []string
			for _, f := range found {
				place, _, _ := strings.Cut(f.Description, ":")
				texts = append(texts, fmt.Sprint(f.At, " ", f.Name, " ", place))
				s.has(place, fmt.Sprint("instance ", f.Settings["instance"]))
			}
			return fmt.Sprint(strings.Join(texts, "|"), " ", err)
		}

		began, sent := time.Now(), 0
		s.filter(func(p packet) bool {
			if time.Since(began) < 3*time.Second { // in which packets wait for ARP
				sent++
				s.equal(sent < 200, true)
			}
			return p.from.Addr() == nodeIP && p.to == at("10.0.0.255") // as if the router heard no broadcasts
		})
		s.equal(survey("10.0.0.0/24"), "10.0.0.5 Room instance 100, network 5, MAC 0|10.0.0.5 Room instance 101, network 5, MAC 1|10.0.0.5 AHU 1 instance 1234 <nil>")
		s.equal(survey("10.0.0.6"), " <nil>")
		s.equal(survey("10.0.9.0/24"), "10.0.9.5 Far instance 9 <nil>")
		s.equal(survey("10.0.9.0/24", "bbmd=10.0.9.2"), "10.0.9.5 Far instance 9|10.0.9.5 Room instance 100, network 5, MAC 0 <nil>")
		s.has(survey("10.0.0.5,10.0.9.5", "bbmd=10.0.9.2", "instance=100"), "MAC 0|10.0.9.5 Room instance 100 (duplicate)")
		s.has(survey("10.0.9.2", "bbmd=10.0.9.2"), "outside of the subnet have answered too (2)")
		s.has(survey("10.0.0.5", "bbmd=10.0.9.3"), "instance 1234 the BBMD at 10.0.9.3:47808: no answer")
	})
}

func TestAnswersFromAnotherPort(t *testing.T) {
	inSite(t, func(s *site) {
		s.filter(func(p packet) bool {
			moved := p.from == at("10.0.0.5")
			if moved {
				go s.send(packet{netip.MustParseAddrPort("10.0.0.5:50123"), p.to, p.data})
			}
			return moved
		})
		s.monitor(airHandler(simulated.Options{})).shows("analog-input-1:value 21.3")
	})
}

// TestTwinThatAnsweredBesideTheDeviceIsNotFollowed has two controllers with the same identity.
func TestTwinThatAnsweredBesideTheDeviceIsNotFollowed(t *testing.T) {
	inSite(t, func(s *site) {
		twin := airHandler(simulated.Options{})
		twin.Set(supply, wire.PresentValue, wire.Real(99))
		stop := s.serve("10.0.0.5", simulated.Server{Direct: airHandler(simulated.Options{})})
		r := s.start()
		pass(time.Minute)

		s.serve("10.0.0.6", simulated.Server{Direct: twin})
		searcher := s.start("address=10.0.0.9") // its Who-Is makes both announce themselves
		pass(time.Minute)
		searcher.stop()
		r.stop()
		stop()
		r.resume()
		pass(5 * time.Minute)
		r.shows("analog-input-1:value 21.3 bad/no-response", "last_error ~is at 10.0.0.6")
	})
}
