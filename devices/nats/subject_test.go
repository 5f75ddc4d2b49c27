package nats

import (
	"errors"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"banyan/model"
)

func TestSubjectMustBeInTheStream(t *testing.T) {
	t.Parallel()
	b := startBroker(t, jetstream.StreamConfig{})
	n := b.Node(false)
	n.Settings["subject"] = model.String("typo.x")
	n.Start().Fails("subjects are logs.>")
	if _, err := b.stream.Consumer(t.Context(), "banyan"); !errors.Is(err, jetstream.ErrConsumerNotFound) || n.Poll() == nil {
		t.Errorf("the consumer was created, or the poll succeeded: %v", err)
	}

	b.Produce("old")
	_, err := b.api.UpdateStream(t.Context(), jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"new.>"}})
	must(t, err)
	n.Settings["subject"] = model.String("logs.*")
	n.Start().Expect([]string{"old"})
}

func TestStoredSubjects(t *testing.T) {
	transform := jetstream.SubjectTransformConfig{Source: "a.*", Destination: "b.{{split(1,-)}}.c"}
	for want, config := range map[string]jetstream.StreamConfig{
		">":       {Mirror: &jetstream.StreamSource{}},
		"x b.>":   {Subjects: []string{"a.*", "x"}, SubjectTransform: &transform},
		"f.* b.>": {Sources: []*jetstream.StreamSource{{FilterSubject: "f.*"}, {SubjectTransforms: []jetstream.SubjectTransformConfig{transform}}}},
	} {
		if got := strings.Join(storedSubjects(&config), " "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
