package server

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// claimsCase is a sign-in at a provider that maps one group to a role. It ends as a user, or with a
// refusal in the audit log.
type claimsCase struct {
	claim, group    string
	token, userInfo string // JSON; without userInfo, that endpoint answers 401
	user, refusal   string
}

func runClaimsCases(t *testing.T, cases []claimsCase) {
	p := startScriptedProvider(t)
	for i, c := range cases {
		decode := func(text string) claimSet {
			if text == "" {
				return nil
			}
			set := claimSet{"sub": fmt.Sprint("s", i)}
			if err := json.Unmarshal([]byte(text), &set); err != nil {
				t.Fatal(err)
			}
			return set
		}
		p.ahead.Add(int64(time.Minute)) // the audit log limits the rate of refusals
		p.must(setRequest(providerPath, "groups_claim", model.String(c.claim)))
		p.must(setRequest(providerPath, "groups", groupTable(c.group, "operators")))
		refusals := func() int { return strings.Count(strings.Join(p.audited(0), "\n"), c.refusal) }
		before := refusals()

		token, err := p.signIn(decode(c.token), func(g *scriptedGrant) { g.userInfo = decode(c.userInfo) })
		if c.user == "" && (err == nil || refusals() == before) {
			t.Errorf("%+v: %v; the audit log has %q", c, err, p.audited(0))
		}
		if c.user != "" && (p.nameOf(token) != c.user || p.rolesOf(c.user) != "operators") {
			t.Errorf("%+v: signed in as %q: %v", c, p.nameOf(token), err)
		}
	}
}

func TestSSOUnverifiedAddressGivesNoRole(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const no = "is not verified"
	runClaimsCases(t, []claimsCase{
		{"groups", "ops", `{"groups":["ops"],"email":"a@x","email_verified":false}`, `{}`, "s0", ""},
		{"email", "a@x", `{"email":"a@x","email_verified":false}`, `{}`, "", no},
		{"email", "a@x", `{"email":"a@x","email_verified":"false","xms_edov":true}`, `{}`, "", no},
		{"email", "a@x", `{"email":"a@x","email_verified":[true]}`, `{}`, "", no},
		{"email", "a@x", `{"email":"a@x"}`, `{"email_verified":true}`, "", no},
		{"email", "a@x", `{"email":"a@x"}`, `{"email":"b@x","email_verified":true}`, "", "none of your groups"},
		{"email", "a@x", `{"email_verified":true}`, `{"email":"a@x"}`, "", no},
		{"email", "a@x", `{"email":"a@x","preferred_username":"a"}`, `{"email":"a@x","email_verified":true}`, "a", ""},
		{"phone_number", "+1555", `{"phone_number":"+1555","email_verified":true}`, `{}`, "", no},
	})
}

// TestSSORecipes follows the manual's recipes, with claims in the shapes that the providers document.
func TestSSORecipes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const (
		guid     = "6f1c2a9e-40d3-4b7a-9c55-0e8d7b3a1f24"
		entra    = `{"sub":"Zk3_x-Q","ver":"2.0","tid":"` + guid + `","preferred_username":"Ann@example.org","email":"ann@example.org"`
		graph    = `{"sub":"Zk3_x-Q","name":"Ann","email":"ann@example.org"}`
		keycloak = `{"sub":"` + guid + `","typ":"ID","azp":"banyan","preferred_username":"bo","email_verified":false`
		clients  = `,"resource_access":{"banyan":{"roles":["other"]},"banyan.example.org":{"roles":["noc"]}}}`
		dotted   = "resource_access.banyan.example.org.roles"
		google   = `{"sub":"108000000000000000001","azp":"banyan","name":"Cy","email":"cy@example.org"`
	)
	runClaimsCases(t, []claimsCase{
		{"roles", "noc", entra + `,"roles":["noc"]}`, graph, "ann_example.org", ""},
		{"roles", "noc", entra + `}`, graph, "", "no claim roles"},
		{"groups", guid, entra + `,"groups":["` + guid + `"]}`, graph, "ann_example.org", ""},
		{"groups", guid, entra + `,"_claim_names":{"groups":"src1"},"_claim_sources":{"src1":{}}}`, graph, "", "too many"},
		{"email", "ann@example.org", entra + `}`, graph, "", "is not verified"},
		{"email", "ann@example.org", entra + `,"xms_edov":true}`, graph, "ann_example.org", ""},

		{"groups", "/staff/noc", keycloak + `,"groups":["/staff/noc"]}`, "", "bo", ""},
		{"realm_access.roles", "noc", keycloak + `}`, keycloak + `}`, "", "no claim realm_access.roles"},
		{"realm_access.roles", "noc", keycloak + `}`, "", "", "401"},
		{"realm_access.roles", "noc", keycloak + `,"realm_access":{"roles":["offline_access","noc"]}}`, "", "bo", ""},
		{dotted, "noc", keycloak + clients, "", "bo", ""},
		{dotted, "noc", keycloak + `,"resource_access":{}}`, keycloak + clients, "bo", ""},

		{"email", "cy@example.org", google + `,"email_verified":true}`, "", "cy_example.org", ""},
		{"email", "cy@example.org", google + `,"email_verified":"true"}`, google + `}`, "cy_example.org", ""},
		{"hd", "example.org", google + `,"email_verified":true,"hd":"example.org"}`, google + `}`, "cy_example.org", ""},
		{"hd", "example.org", google + `,"email_verified":true}`, google + `}`, "", "no claim hd"},
	})
}
