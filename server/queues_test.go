package server

import (
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

func TestQueueRefusesWhatIsNotUTF8(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	admin := taskUser{t, n.Node, n.admin()}
	admin.create("/queues/q", "queue")
	admin.create("/tasks/t", "task", "script=pass")

	for _, bad := range []string{"\xff", `\udcff`} {
		table := `{"columns": [{"name": "body", "type": "string"}], "rows": [["` + bad + `"]]}`
		for _, given := range []string{
			`"arguments": {"body": "` + bad + `"}`, `"texts": {"body": "` + bad + `"}`, `"arguments": {"messages": ` + table + `}`,
			`"texts": {"messages": "` + strings.NewReplacer(`"`, `\"`, `\`, `\\`).Replace(table) + `"}`,
		} {
			n.expectREST(n.token, "POST", "/functions/queues/q:put", "{"+given+"}", 400, "UTF-8")
			if status, answer := n.post("/banyan.api.v1.TreeService/Call", n.token, `{"path": "/queues/q", "function": "put", `+given+"}"); status != 400 {
				t.Errorf("%q: %d %s", given, status, answer)
			}
		}
	}
	for _, body := range []string{`"ü"[:1]`, `["ü"[:1]]`, `{"ü"[:1]: 1}`} {
		admin.expect("not valid UTF-8", "/tasks/t", "test", "live=true", `script=put("/queues/q", `+body+")")
	}

	n.expectREST(n.token, "POST", "/functions/queues/q:put", `{"texts": {"body": "\ud83d\ude00\ufffd"}}`, 200, `"value":"1"`)
}
