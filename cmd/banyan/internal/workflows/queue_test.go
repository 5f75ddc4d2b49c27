package workflows

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestBatchLines(t *testing.T) {
	long := strings.Repeat("x", queueBodyBytes)
	for name, test := range map[string]struct{ input, want string }{
		"windows":    {"\uFEFFa\r\n\r\n b \r\nc", `["a" " b "]["c"] <nil>`},
		"not UTF-8":  {"a\nb\xe4\nc\n", `["a"] line 2 is not UTF-8 text`},
		"too long":   {"a\n" + long + "x\nb\n", `["a"] line 2 is longer than 256 KiB`},
		"endless":    {long + long, ` line 1 is longer than 256 KiB`},
		"longest":    {long + "\r\n", `["xxx"] <nil>`},
		"many lines": {strings.Repeat("a\n", queueBatch+1), `"a"]["a"] <nil>`},
	} {
		got := ""
		err := batchLines(strings.NewReader(test.input), func(lines []string) error {
			got += fmt.Sprintf("%.3q", lines)
			return nil
		})
		if got += fmt.Sprint(" ", err); !strings.Contains(got, test.want) {
			t.Errorf("%s: got %.200s, want %s", name, got, test.want)
		}
	}
}

func TestBatchLinesDoesNotWaitForMore(t *testing.T) {
	from, to := io.Pipe()
	go func() { _, _ = to.Write([]byte("first\nsec")) }()
	var got []string
	err := batchLines(from, func(lines []string) error {
		got = append(got, lines...)
		return to.Close()
	})
	if err != nil || len(got) != 2 {
		t.Errorf("got %q, %v", got, err)
	}
}
