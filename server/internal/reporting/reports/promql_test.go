package reports

import (
	"strings"
	"testing"
)

func TestWarningsBeyondTheLimitAreCounted(t *testing.T) {
	got := strings.Join(capped(strings.Fields("a b a c d e f g h i j k l k")), " ")
	if !strings.HasPrefix(got, "a b c d e f g h i j The query has 2 more warnings") {
		t.Error(got)
	}
}
