package mqtt

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/proto/apiv1"

	"github.com/eclipse/paho.golang/paho"
)

// awaitQuery waits until a query has one series with a value.
func (s *site) awaitQuery(text string, want float64) {
	s.t.Helper()
	waittest.Eventually(s.t, func() error {
		soon := time.Now().Add(time.Second).Format(time.RFC3339Nano)
		answer, err := s.Queries.Query(s.t.Context(), &apiv1.QueryRequest{Query: text, Time: soon})
		if all := answer.GetSeries(); err == nil && (len(all) != 1 || all[0].GetValues()[0] != want) {
			return fmt.Errorf("%s is %v, want %v", text, all, want)
		}
		return err
	})
}

func TestRetainedMessageIsCountedOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	network := simulate(t, "network: two\nnodes: {plant: {}, office: {}}")
	plant, office := at(t, network, "plant"), at(t, network, "office")
	plant.addBroker()
	token := plant.user("meter", "/devices/** operate")
	c := plant.connect(token)
	retain := func(amount string) {
		_, err := c.Publish(t.Context(), &paho.Publish{Topic: "m", Payload: []byte(amount), QoS: 1, Retain: true})
		check(t, err)
	}
	retain("5")

	office.create("/profiles/meter", "device-profile", "source=kind: mqtt\npoints:\n  amount: {topic: m}\n")
	broker := []string{"url=mqtt://" + plant.addresses["mqtt"], "user=meter", "password=" + token}
	office.create("/devices/profiled", "mqtt", append(broker, "profile=meter")...)
	office.create("/devices/plain", "mqtt", append(broker, "topics=m", "discover=false")...)
	expect := func(latest, sum, count float64) {
		t.Helper()
		for _, variable := range []string{"amount", "number"} {
			office.awaitQuery(variable, latest) // it holds again, so the connection's message has been stored
			office.awaitQuery("sum_over_time("+variable+"[1h])", sum)
			office.awaitQuery("count_over_time("+variable+"[1h])", count)
		}
	}
	enable := func(enabled string) {
		for _, device := range []string{"profiled", "plain"} {
			check(t, office.set("/devices/"+device+":enabled", enabled))
		}
	}
	disconnect := func() {
		enable("false")
		office.awaitQuery("absent(amount) + absent(number)", 2)
	}
	expect(5, 5, 1)

	for range 2 {
		disconnect()
		enable("true")
		expect(5, 5, 1)
	}

	check(t, network.Restart("office"))
	office = at(t, network, "office")
	office.await("/devices/profiled:amount", "5", "good")
	expect(5, 5, 1)

	retain("5") // to a connected subscriber, it is a new message
	expect(5, 10, 2)

	disconnect()
	retain("7")
	enable("true")
	expect(7, 17, 3)
}
