package nats

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"banyan/model"
)

// checkSubject fails if the setting subject matches no message that the stream has or can receive.
func (s *session) checkSubject(ctx context.Context) error {
	subjects := storedSubjects(&s.stream.CachedInfo().Config)
	if s.subject == "" || slices.ContainsFunc(subjects, func(stored string) bool { return overlap(stored, s.subject) }) {
		return nil
	}

	info, err := s.streamInfo(ctx, jetstream.WithSubjectFilter(s.subject))
	if err != nil || len(info.State.Subjects) > 0 { // from an earlier configuration
		return err
	}
	return model.Errorf(model.KindInvalid, "subject %.255s matches nothing in the stream %s, whose subjects are %.1000s", s.subject, s.name, strings.Join(subjects, ", "))
}

// storedSubjects returns patterns that cover every subject under which a stream stores messages.
func storedSubjects(c *jetstream.StreamConfig) []string {
	subjects := slices.Clone(c.Subjects)
	for _, source := range append(slices.Clip(c.Sources), c.Mirror) {
		if source == nil {
			continue
		}
		if len(source.SubjectTransforms) == 0 {
			subjects = append(subjects, cmp.Or(source.FilterSubject, ">"))
		}
		for _, t := range source.SubjectTransforms {
			subjects = append(subjects, destinationOf(t))
		}
	}

	if t := c.SubjectTransform; t != nil {
		subjects = slices.DeleteFunc(subjects, func(s string) bool { return t.Source == "" || t.Source == ">" || t.Source == s })
		subjects = append(subjects, destinationOf(*t))
	}
	return subjects
}

// destinationOf returns a pattern for a transform's results. A function may yield several tokens.
func destinationOf(t jetstream.SubjectTransformConfig) string {
	pattern := cmp.Or(t.Destination, t.Source, ">")
	if at := strings.IndexAny(pattern, "{$"); at >= 0 {
		return pattern[:strings.LastIndexByte(pattern[:at], '.')+1] + ">"
	}
	return pattern
}

// overlap reports whether some subject matches both patterns.
func overlap(first, second string) bool {
	a := strings.Split(first, ".")
	b := strings.Split(second, ".")
	for i := range min(len(a), len(b)) {
		if a[i] == ">" || b[i] == ">" {
			return true
		}
		if a[i] != b[i] && a[i] != "*" && b[i] != "*" {
			return false
		}
	}
	return len(a) == len(b)
}
