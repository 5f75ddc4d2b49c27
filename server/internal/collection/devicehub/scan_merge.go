package devicehub

import (
	"slices"
	"strings"
)

// mergeDuplicates leaves out the targets that are the same as an earlier one, and adds them to its
// aliases.
func mergeDuplicates(machines []*machine) (distinct []*machine) {
	first := map[string]*machine{}
	for _, m := range machines {
		if m.best == nil {
			distinct = append(distinct, m)
			continue
		}

		polled, agent := m.best.exactKey(), m.agentKey()
		same := first[polled]
		if same == nil && !m.listed { // equipment can share its factory name, and is then added by listing it
			same = first[agent]
		}
		if same != nil {
			same.aliases = append(same.aliases, m)
			continue
		}

		distinct = append(distinct, m)
		first[polled] = m
		if agent != "" && first[agent] == nil {
			first[agent] = m
		}
	}
	return distinct
}

// agentKey is equal for hosts at which SNMP reports the same equipment. It is empty if that is unknown.
func (m *machine) agentKey() string {
	i := slices.IndexFunc(m.all, func(c *candidate) bool {
		// New switches of one model have the same name, so only a serial number tells them apart.
		return c.kind == "snmp" && c.reported("name") != "" && c.reported("serial_number") != ""
	})
	if i < 0 || !m.isHost() {
		return ""
	}
	c := m.all[i]
	return strings.Join([]string{c.reported("name"), c.reported("object_id"), c.reported("serial_number")}, "\n")
}

// aliasNote names the targets that have no row of their own.
func (m *machine) aliasNote() string {
	var texts []string
	for _, alias := range m.aliases {
		texts = append(texts, alias.text)
	}
	if len(texts) == 0 {
		return ""
	}
	return "It also answers as " + strings.Join(texts, " and ") + "."
}

// exactKey is like key, but distinguishes the page /b from /b/.
func (c *candidate) exactKey() string {
	if strings.Count(c.address, "/") > len("///") {
		return c.kind + " " + c.address
	}
	return c.key()
}
