package signin

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// entry is a user in a directory.
type entry struct {
	dn, subject, name, label string
	attributes               *ldap.Entry
}

var entryAttributes = []string{
	"objectGUID", "nsUniqueId", "entryUUID", "sAMAccountName", "uid", "displayName", "cn",
	"userAccountControl", "accountExpires", "nsAccountLock", "pwdAccountLockedTime", "pwdStartTime", "pwdEndTime",
}

var (
	// errNoUser means that a directory has answered, but has nobody who can sign in under a name.
	errNoUser = errors.New("no such user")
	// errUnusable comes with errNoUser if there are entries for the name.
	errUnusable = errors.New("the name's entry cannot be used")
)

// findTyped returns the entry for a name as users type it, which may be DOMAIN\name.
func (d *directory) findTyped(typed string) (*entry, error) {
	user, err := d.find(fillFilter(d.setting(settingUserFilter), typed, ""))
	domain, name, _ := strings.Cut(typed, `\`)
	hasDomain := domain != "" && name != ""
	if !hasDomain || !isAbsent(err) {
		return user, err
	}

	domains, err := d.domains()
	if err != nil {
		return nil, err
	}
	user, err = d.find(fillFilter(d.setting(settingUserFilter), name, ""))
	if err == nil && len(domains) > 0 && !isInDomain(user.dn, domains[strings.ToLower(domain)]) {
		return nil, fmt.Errorf("%w: %s is in another domain", errNoUser, user.dn)
	}
	return user, err
}

func isAbsent(err error) bool { return errors.Is(err, errNoUser) && !errors.Is(err, errUnusable) }

// domains returns the DNs of Active Directory's domains, by their lower-case NetBIOS and DNS names.
// Other directories have none.
func (d *directory) domains() (map[string]string, error) {
	const naming = "configurationNamingContext"
	root, err := d.search("", ldap.ScopeBaseObject, anyEntry, naming)
	if err != nil || len(root) == 0 || root[0].GetEqualFoldAttributeValue(naming) == "" {
		return nil, err
	}

	partitions := "cn=Partitions," + root[0].GetEqualFoldAttributeValue(naming)
	found, err := d.search(partitions, ldap.ScopeSingleLevel, "(nETBIOSName=*)", "nETBIOSName", "dnsRoot", "nCName")
	domains := map[string]string{}
	for _, domain := range found {
		value := domain.GetEqualFoldAttributeValue
		domains[strings.ToLower(value("nETBIOSName"))] = value("nCName")
		domains[strings.ToLower(value("dnsRoot"))] = value("nCName")
	}
	return domains, err
}

// isInDomain reports whether an entry is in a domain, and not in a child domain of it.
func isInDomain(dn, domain string) bool {
	within, found := strings.CutSuffix(strings.ToLower(dn), ","+strings.ToLower(domain))
	return found && !strings.Contains(within, ",dc=")
}

// findSubject returns the entry with a permanent ID, if user_filter still lets it sign in. It tries
// the likely name first, because not every server has an index of the IDs.
func (d *directory) findSubject(subject, likelyName string) (*entry, error) {
	filter := d.setting(settingUserFilter)
	user, err := d.find(fillFilter(filter, likelyName, ""))
	if err == nil && user.subject == subject || errors.Is(err, errNoID) {
		return user, err
	}

	id := fmt.Sprintf("(|(nsUniqueId=%[1]s)(entryUUID=%[1]s))", ldap.EscapeFilter(subject))
	if guid, err := hex.DecodeString(subject); err == nil {
		id = "(objectGUID=" + ldap.EscapeFilter(string(guid)) + ")"
	}
	user, err = d.find("(&" + id + anyName(filter) + ")")
	if !isAbsent(err) {
		return user, err
	}

	// Not every attribute can be compared with a wildcard.
	user, err = d.find(id)
	if err != nil {
		return nil, err
	}
	return d.find("(&" + id + fillFilter(filter, user.name, "") + ")")
}

func anyName(filter string) string { return strings.ReplaceAll(filter, "{name}", "*") }

// find returns the only user that matches a filter.
func (d *directory) find(filter string) (*entry, error) {
	found, err := d.searchUsers(filter)
	if err != nil && !ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) {
		return nil, fmt.Errorf("searching below base_dn: %w", err)
	}
	if err != nil || len(found.Entries) > 1 {
		return nil, fmt.Errorf("%w: %w: user_filter matches several entries", errNoUser, errUnusable)
	}
	if len(found.Entries) == 0 {
		return nil, fmt.Errorf("%w: user_filter matches nothing below base_dn", errNoUser)
	}
	return entryOf(found.Entries[0])
}

func (d *directory) searchUsers(filter string) (*ldap.SearchResult, error) {
	found, err := d.conn.Search(&ldap.SearchRequest{
		BaseDN: d.setting(settingBaseDN), Scope: ldap.ScopeWholeSubtree, SizeLimit: 2, Filter: filter, Attributes: entryAttributes,
	})
	return found, d.explain(err)
}

var errNoID = errors.New("no readable objectGUID, nsUniqueId or entryUUID")

func entryOf(found *ldap.Entry) (*entry, error) {
	value := found.GetEqualFoldAttributeValue
	e := &entry{
		dn:         found.DN,
		subject:    cmp.Or(hex.EncodeToString([]byte(value("objectGUID"))), value("nsUniqueId"), value("entryUUID")),
		name:       cmp.Or(value("sAMAccountName"), value("uid"), value("cn")),
		label:      labelOf(cmp.Or(value("displayName"), value("cn"))),
		attributes: found,
	}
	if e.subject == "" { // the DN cannot stand in, because a newcomer may get that of someone who has left
		return nil, fmt.Errorf("%w: %w: %s has %w", errNoUser, errUnusable, e.dn, errNoID)
	}
	return e, nil
}

// disabledCause says how an administrator has disabled the account, or returns "". A lock after wrong
// passwords does not count, because anyone can cause it.
func (e *entry) disabledCause(now time.Time) string {
	const (
		disabledFlag  = 2
		ticksInSecond = 10_000_000
		unixEpoch     = 11_644_473_600 // in seconds since 1601, from which accountExpires counts
		forever       = "000001010000Z"
	)
	value := e.attributes.GetEqualFoldAttributeValue
	flags, _ := strconv.ParseInt(value("userAccountControl"), 10, 64) // 0 without the attribute
	expires, _ := strconv.ParseInt(value("accountExpires"), 10, 64)
	hasExpired := expires > 0 && expires/ticksInSecond-unixEpoch < now.Unix()
	isLocked := strings.EqualFold(value("nsAccountLock"), "true") || value("pwdAccountLockedTime") == forever
	start, hasStart := generalizedTime(value("pwdStartTime"))
	end, hasEnd := generalizedTime(value("pwdEndTime"))
	switch {
	case flags&disabledFlag != 0 || isLocked:
		return causeLocked
	case hasExpired || hasEnd && !now.Before(end):
		return causeExpired
	case hasStart && now.Before(start):
		return causeNotYet
	}
	return ""
}

// generalizedTime parses a time of RFC 4517, section 3.3.13, which may omit the seconds and minutes.
func generalizedTime(text string) (_ time.Time, valid bool) {
	for _, clock := range []string{"150405", "1504", "15"} {
		for _, zone := range []string{"Z0700", "Z07"} {
			parsed, err := time.Parse("20060102"+clock+zone, text)
			if err == nil {
				return parsed, true
			}
		}
	}
	return time.Time{}, false
}

const anyEntry = "(objectClass=*)"

// search returns nothing if this server does not have the base, also if it refers to another.
func (d *directory) search(base string, scope int, filter string, attributes ...string) ([]*ldap.Entry, error) {
	found, err := d.conn.Search(&ldap.SearchRequest{BaseDN: base, Scope: scope, Filter: filter, Attributes: attributes})
	if ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchObject, ldap.LDAPResultReferral) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", cmp.Or(base, "the root DSE"), d.explain(err))
	}
	return found.Entries, nil
}

// matches reports whether an entry exists and matches a filter.
func (d *directory) matches(dn, filter string) (bool, error) {
	const noAttributes = "1.1" // RFC 4511, section 4.5.1.8
	found, err := d.search(dn, ldap.ScopeBaseObject, filter, noAttributes)
	return len(found) > 0, err
}

// groupsOf asks each mapped group whether a user is in it. A list of all the user's groups could be
// cut by the server's size limit.
func (d *directory) groupsOf(user *entry) (groups []string, err error) {
	for _, group := range mappedGroups(d.provider) {
		member, err := d.matches(group, d.memberFilter(user))
		refusesRule := ldap.IsErrorWithCode(err, ldap.LDAPResultUnavailableCriticalExtension)
		if refusesRule && d.groupFilter == defaultGroupFilter {
			d.groupFilter = directGroupFilter
			member, err = d.matches(group, d.memberFilter(user))
		}
		if err != nil {
			return nil, err
		}
		if member {
			groups = append(groups, group)
		}
	}
	return groups, nil
}

// memberFilter fills group_filter in for a user.
func (d *directory) memberFilter(user *entry) string {
	filters := []string{fillFilter(d.groupFilter, user.name, user.dn)}
	if d.provider.SettingNamed(settingAllUIDs).Bool() {
		for _, uid := range user.attributes.GetEqualFoldAttributeValues("uid") {
			filters = append(filters, fillFilter(d.groupFilter, uid, user.dn))
		}
	}

	filters = slices.Compact(filters)
	if len(filters) == 1 {
		return filters[0]
	}
	return "(|" + strings.Join(filters, "") + ")"
}
