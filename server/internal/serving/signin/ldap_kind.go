package signin

import (
	"net/url"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"

	"github.com/go-ldap/ldap/v3"
)

const (
	kindLDAP = "ldap"

	settingURL          = "url"
	settingBaseDN       = "base_dn"
	settingBindDN       = "bind_dn"
	settingBindPassword = "bind_password"
	settingUserFilter   = "user_filter"
	settingGroupFilter  = "group_filter"
	settingTOTPExempt   = auth.SettingTOTPExempt
	settingBindTimeout  = "bind_timeout"
	settingAllUIDs      = "all_uids"

	variableProblem = "problem"

	// A directory ignores the attributes that it does not know. The OID is Active Directory's rule for
	// nested groups. OpenLDAP ignores it too, but 389 Directory Server refuses it, and gets directGroupFilter.
	defaultUserFilter  = "(&(objectClass=person)(|(uid={name})(sAMAccountName={name})(userPrincipalName={name})))"
	defaultGroupFilter = "(|(member={dn})(uniqueMember={dn})(member:1.2.840.113556.1.4.1941:={dn}))"
	directGroupFilter  = "(|(member={dn})(uniqueMember={dn}))"

	maxServers = 4 // they share providerTimeout

	defaultBindTimeout = 20 * time.Second
	maxBindTimeout     = 2 * time.Minute // banyan login waits a little longer
)

var ldapSchema = model.Schema{
	Kind: kindLDAP, Description: "An LDAP directory or Active Directory, whose users sign in with their name and password.",
	Traits: traits,
	Form:   ldapForm,
	Settings: []model.Setting{
		setting(settingURL, model.Plain, model.String(""), "The server, such as ldaps://dc1.example.org. ldap:// uses StartTLS. Separate up to 4 replicas by spaces."),
		setting(settingBaseDN, model.Plain, model.String(""), "Where users are searched, such as dc=example,dc=org."),
		setting(settingBindDN, model.Plain, model.String(""), "The account that reads users and groups. If empty, they are read anonymously."),
		model.SecretOption(settingBindPassword, "The password of that account.").AtItsNode(),
		setting(settingGroups, model.Plain, model.TableValue(&model.Table{Columns: groupColumns}),
			"Which group, such as cn=noc,ou=groups,dc=example,dc=org, gets which role. Users without one cannot sign in."),
		setting(settingCA, model.Plain, model.String(""), "PEM certificates to trust for the server. If empty, the system's are used."),
		setting(settingUserFilter, model.Plain, model.String(defaultUserFilter), "Finds a user's entry. {name} is the name that they typed."),
		setting(settingGroupFilter, model.Plain, model.String(defaultGroupFilter), "Matches a group that a user is in. {dn} is their entry, and {name} its account name."),
		lifetimeSetting,
		setting(settingTOTPExempt, model.Risk, model.Bool(false), "Whether its users, who have no TOTP, may sign in although the node requires it."),
		enabledSetting,
		setting(settingBindTimeout, model.Plain, model.Duration(defaultBindTimeout), "How long the directory may take to check a user's password and second factor, 1s to 2m. The default applies only to the last directory."),
		setting(settingAllUIDs, model.Risk, model.Bool(false), "Whether {name} in group_filter stands for every uid of an entry, and not only the first."),
	},
	Variables: []model.Variable{{Name: variableProblem, Type: model.TypeString, Description: "Why the directory fails its periodic check; otherwise empty."}},
	Functions: []model.Function{{
		Name: "test", Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Makes the searches of a sign-in, or says why that fails.",
		Parameters:  []model.Field{{Name: "user", Type: model.TypeString, Optional: true, Description: "A name to look up, as it is typed to sign in."}},
		Results: []model.Field{
			{Name: "server", Type: model.TypeString, Description: "The server that answered."},
			{Name: "entry", Type: model.TypeString, Description: "The user's distinguished name."},
			{Name: "roles", Type: model.TypeString, Description: "The roles that the user would get."},
			{Name: "warning", Type: model.TypeString, Description: "What else would keep users from signing in."},
		},
	}},
}

var defaultPorts = map[string]string{"ldap": "389", "ldaps": "636"}

func parseServers(text string) (servers []*url.URL, err error) {
	for field := range strings.FieldsSeq(text) {
		u, err := url.Parse(field)
		if err != nil || defaultPorts[u.Scheme] == "" || u.Hostname() == "" {
			return nil, invalid.Setting(settingURL, "", "expected ldaps://HOST, or ldap://HOST for StartTLS")
		}
		if !strings.EqualFold(strings.TrimSuffix(field, "/"), u.Scheme+"://"+u.Host) || strings.Contains(u.Host, ",") {
			return nil, invalid.Setting(settingURL, "", "give only a host and a port, and separate servers by spaces")
		}
		servers = append(servers, u)
	}
	if len(servers) == 0 || len(servers) > maxServers {
		return nil, invalid.Setting(settingURL, "", "expected 1 to %d servers, such as ldaps://dc1.example.org", maxServers)
	}
	return servers, nil
}

// fillFilter escapes values into a filter. It makes one pass, so a placeholder in a value stays text.
func fillFilter(filter, name, dn string) string {
	return strings.NewReplacer("{name}", ldap.EscapeFilter(name), "{dn}", ldap.EscapeFilter(dn)).Replace(filter)
}

func isDN(text string) bool {
	dn, err := ldap.ParseDN(text)
	return err == nil && len(dn.RDNs) > 0
}

func checkLDAP(p *controller.Proposal) error {
	if _, err := parseServers(p.After(settingURL).Text()); err != nil {
		return err
	}
	if !isDN(p.After(settingBaseDN).Text()) {
		return invalid.Setting(settingBaseDN, "", "expected a distinguished name, such as dc=example,dc=org")
	}

	if d := p.After(settingBindTimeout).Duration(); d < time.Second || d > maxBindTimeout {
		return invalid.Setting(settingBindTimeout, "", "expected 1s to 2m, not %s", d)
	}

	if filter := p.After(settingUserFilter).Text(); !strings.Contains(filter, "{name}") || strings.Contains(filter, "{dn}") {
		return invalid.Setting(settingUserFilter, "", "it must contain {name}, and cannot contain {dn}")
	}
	if filter := p.After(settingGroupFilter).Text(); fillFilter(filter, "", "") == filter {
		return invalid.Setting(settingGroupFilter, "", "it must contain {dn} or {name}, or everyone would be in every group")
	}
	for _, name := range []string{settingUserFilter, settingGroupFilter} {
		if _, err := ldap.CompileFilter(fillFilter(p.After(name).Text(), "a", "cn=a")); err != nil {
			return invalid.Setting(name, "", "expected a filter in parentheses: %v", err)
		}
	}

	// A short name would also match a group that someone has made in another part of the directory.
	mappings, err := mappingsOf(p.After(settingGroups))
	for i, m := range mappings {
		if !isDN(m.group) {
			return invalid.Setting(settingGroups, "", "row %d: expected a distinguished name, such as cn=noc,ou=groups,dc=example,dc=org", i+1)
		}
	}
	return err
}
