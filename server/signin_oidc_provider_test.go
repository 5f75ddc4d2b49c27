package server

import (
	"bufio"
	"encoding/json"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// providerNode is a node with the real OpenID Connect provider of the console's stories.
type providerNode struct {
	*signInNode
	issuer  string
	process *os.Process
}

const redirectURL = "https://console.test/"

// startProvider starts the provider, with one client.
func startProvider(t *testing.T, redirect string) (issuer string, process *os.Process) {
	const dir = "../console/tests/provider"
	cmd := exec.CommandContext(t.Context(), needs.Program(t, "node"), dir+"/provider.js", redirect)
	if _, err := os.Stat(dir + "/node_modules"); err != nil {
		if output, err := exec.CommandContext(t.Context(), "npm", "ci", "--prefix", dir).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
	}
	cmd.Stderr = t.Output()
	output, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })

	for lines := bufio.NewScanner(output); issuer == "" && lines.Scan(); {
		_, issuer, _ = strings.Cut(lines.Text(), "issuer ")
	}
	return issuer, cmd.Process
}

func startProviderNode(t *testing.T) *providerNode {
	n := &providerNode{signInNode: startSignInNode(t, nil)}
	n.issuer, n.process = startProvider(t, redirectURL)
	for _, role := range []string{"operators", "viewers"} {
		n.ok(n.token, "create /roles/"+role+" role")
	}
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath(providerPath), Kind: "oidc", Arguments: []model.Argument{
		textArgument("issuer", n.issuer), textArgument("client_id", "banyan"), textArgument("client_secret", "a secret: 100%+"),
		textArgument("redirect_url", redirectURL), {Name: "groups", Value: groupTable("noc", "operators", "staff", "viewers")},
	}})
	return n
}

// setPeople replaces the provider's accounts. It takes the groups of each name.
func (n *providerNode) setPeople(groups map[string][]string) {
	putPeople(n.t, n.issuer, groups)
}

func putPeople(t *testing.T, issuer string, groups map[string][]string) {
	t.Helper()
	people := map[string]claimSet{}
	for name := range groups {
		people[name] = claimsOf(name, name, groups[name]...)
	}
	body, _ := json.Marshal(people)
	response, err := http.Post(issuer+"/people", "application/json", strings.NewReader(string(body)))
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()
}

func (n *providerNode) signIn(name string) string {
	n.t.Helper()
	token, err := signInAt(n.t, apiv1connect.NewSsoServiceClient(n.client, n.url()), "corp", name)
	if err != nil {
		n.t.Fatalf("%v\n%s", err, strings.Join(n.audited(0), "\n"))
	}
	return token
}

// signInAt goes through the provider's pages as a browser would, and returns a session.
func signInAt(t *testing.T, service apiv1connect.SsoServiceClient, provider, name string) (string, error) {
	t.Helper()
	begun, err := service.BeginSso(t.Context(), &apiv1.BeginSsoRequest{Provider: provider})
	if err != nil {
		return "", err
	}

	var back *url.URL
	jar, _ := cookiejar.New(nil)
	browser := http.Client{Jar: jar, CheckRedirect: func(q *http.Request, _ []*http.Request) error {
		if strings.HasPrefix(q.URL.Path, "/interaction/") {
			q.URL.RawQuery = "as=" + name
		}
		if back = q.URL; strings.HasPrefix(back.String(), redirectURL) {
			return http.ErrUseLastResponse
		}
		return nil
	}}
	response, err := browser.Get(begun.GetUrl())
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()

	session, err := service.FinishSso(t.Context(), &apiv1.FinishSsoRequest{Flow: begun.GetFlow(), Response: back.RawQuery})
	return session.GetToken(), err
}

// review lets a review become due, and waits for the provider's problem to contain a text.
func (n *providerNode) review(problem string) {
	n.t.Helper()
	n.ahead.Add(int64(11 * time.Minute))
	n.awaitSlowly("the problem "+problem, func() bool {
		got := n.textAt(providerPath + ":problem")
		return strings.Contains(got, problem) && (got == "") == (problem == "")
	})
}

func TestHeavySSOTokensFollowTheProvider(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startProviderNode(t)
	both := []string{"noc", "staff"}
	people := map[string][]string{"stays": both, "leaves": both, "demoted": both, "groupless": both}
	n.setPeople(people)
	sessions, tokens := map[string]string{}, map[string]string{}
	for name := range people {
		sessions[name] = n.signIn(name)
		tokens[name] = n.senderToken(name, "of-"+name)
	}
	expectAll := func() {
		t.Helper()
		for name := range people {
			if n.nameOf(tokens[name]) != name || n.nameOf(sessions[name]) != name {
				t.Fatalf("%s has lost access:\n%s", name, strings.Join(n.audited(0), "\n"))
			}
		}
	}

	// Neither a failure nor a provider that knows nobody changes anything.
	n.setPeople(nil)
	n.review("knows none")
	expectAll()
	n.setPeople(people)
	n.review("")
	n.restart() // the provider has replaced the refresh tokens
	n.ok(n.token, "set "+providerPath+":client_secret", "outdated")
	n.review("cannot be asked")
	n.ok(n.token, "set "+providerPath+":client_secret", "a secret: 100%+")
	expectAll()

	n.setPeople(map[string][]string{"stays": both, "demoted": {"staff"}, "groupless": {"visitors"}})
	n.review("")
	for _, ended := range []string{tokens["leaves"], sessions["leaves"], tokens["groupless"], sessions["demoted"]} {
		n.awaitOwner(ended, "")
	}
	n.until("/users/demoted:roles", "viewers")
	n.awaitOwner(tokens["stays"], "stays")
	n.awaitOwner(sessions["stays"], "stays")
	n.expectEnabled(false, "groupless")
	n.expectEnabled(true, "leaves") // the refresh token may only have expired
	n.awaitTokenAlert("the token of-leaves is paused until leaves signs in")

	n.restart()
	n.awaitOwner(tokens["leaves"], "")
	n.setPeople(people)
	for _, name := range []string{"leaves", "groupless"} {
		n.signIn(name)
		n.awaitOwner(tokens[name], name)
	}

	_ = n.process.Kill()
	n.pass(40 * day)
	n.review("cannot be asked")
	for name, token := range tokens {
		n.awaitOwner(token, name)
	}
}
