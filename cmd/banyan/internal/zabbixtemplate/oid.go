package zabbixtemplate

import (
	"fmt"
	"strconv"
	"strings"

	"banyan/internal/text/lazyregexp"
)

// standardNames lists, for a parent, the names of its children from the number 1 on. They are the
// objects of the IETF's MIBs that templates name most, and that Zabbix knows without a MIB file.
var standardNames = map[string]string{
	"1.3.6.1.2":     "mib-2",
	"1.3.6.1.4":     "enterprises",
	"1.3.6.1.2.1.1": "sysDescr sysObjectID sysUpTime sysContact sysName sysLocation sysServices",
	"1.3.6.1.2.1.2": "ifNumber",
	"1.3.6.1.2.1.2.2.1": `ifIndex ifDescr ifType ifMtu ifSpeed ifPhysAddress ifAdminStatus ifOperStatus ifLastChange ifInOctets ifInUcastPkts
		ifInNUcastPkts ifInDiscards ifInErrors ifInUnknownProtos ifOutOctets ifOutUcastPkts ifOutNUcastPkts ifOutDiscards ifOutErrors ifOutQLen`,
	"1.3.6.1.2.1.31.1.1.1": `ifName ifInMulticastPkts ifInBroadcastPkts ifOutMulticastPkts ifOutBroadcastPkts ifHCInOctets ifHCInUcastPkts
		ifHCInMulticastPkts ifHCInBroadcastPkts ifHCOutOctets ifHCOutUcastPkts ifHCOutMulticastPkts ifHCOutBroadcastPkts
		ifLinkUpDownTrapEnable ifHighSpeed ifPromiscuousMode ifConnectorPresent ifAlias`,
	"1.3.6.1.2.1.25.1":     "hrSystemUptime hrSystemDate hrSystemInitialLoadDevice hrSystemInitialLoadParameters hrSystemNumUsers hrSystemProcesses hrSystemMaxProcesses",
	"1.3.6.1.2.1.25.2":     "hrStorageTypes hrMemorySize",
	"1.3.6.1.2.1.25.2.3.1": "hrStorageIndex hrStorageType hrStorageDescr hrStorageAllocationUnits hrStorageSize hrStorageUsed hrStorageAllocationFailures",
	"1.3.6.1.2.1.25.3.2.1": "hrDeviceIndex hrDeviceType hrDeviceDescr hrDeviceID hrDeviceStatus hrDeviceErrors",
	"1.3.6.1.2.1.25.3.3.1": "hrProcessorFrwID hrProcessorLoad",
}

var standardOIDs = func() map[string]string {
	all := map[string]string{"iso": "1", "sysUpTimeInstance": "1.3.6.1.2.1.1.3.0"}
	for parent, children := range standardNames {
		for i, name := range strings.Fields(children) {
			all[name] = parent + "." + strconv.Itoa(i+1)
		}
	}
	return all
}()

var (
	standardName = lazyregexp.New(`^(?:(?:SNMPv2-SMI|SNMPv2-MIB|IF-MIB|RFC1213-MIB|HOST-RESOURCES-MIB|DISMAN-EVENT-MIB|DISMAN-EXPRESSION-MIB)::)?([a-z][\w-]*)(.*)$`)
	numericOID   = lazyregexp.New(`^(?:[01]\.[1-3]?\d|2\.(?:0|[1-9]\d{0,8}))(?:\.(?:0|[1-9]\d*))*$`)
)

// numericOIDOf returns an OID in numeric form, and resolves a name if there is one.
func (t *template) numericOIDOf(text string) (string, error) {
	text = strings.TrimPrefix(strings.TrimSpace(text), ".")
	if parts := standardName.FindStringSubmatch(text); parts != nil && standardOIDs[parts[1]] != "" {
		text = standardOIDs[parts[1]] + parts[2]
	} else if text != "" && text[0] >= 'A' && !strings.ContainsAny(text, "[{") {
		numbers := ""
		if t.OID != nil {
			numbers, _ = t.OID(text)
		}
		if numbers == "" {
			return "", fmt.Errorf("the OID %.200q needs its MIB module; see --mibs", text)
		}
		text = numbers
	}
	valid := numericOID.MatchString(text) && strings.Count(text, ".") < 120
	for arc := range strings.SplitSeq(text, ".") {
		_, err := strconv.ParseUint(arc, 10, 32)
		valid = valid && err == nil
	}
	switch {
	case strings.Contains(text, `["index"`) || strings.Contains(text, "[index"):
		return "", fmt.Errorf("its OID has a dynamic index; a discovery rule can find that row")
	case !valid:
		return "", fmt.Errorf("%.200q is not an OID", text)
	}
	return text, nil
}

// arguments returns the parameters of NAME[A,B], if the text has that form.
func arguments(text, name string) ([]string, bool) {
	inside, found := strings.CutPrefix(text, name+"[")
	if !found {
		return nil, false
	}
	list, rest, ok := splitParameters(inside, ']')
	return list, ok && rest == ""
}

// splitParameters reads parameters up to a closing bracket, and returns the text after it.
func splitParameters(text string, closing byte) (list []string, rest string, ok bool) {
	for {
		var parameter string
		if text = strings.TrimLeft(text, " \t\r\n"); strings.HasPrefix(text, `"`) {
			if parameter, text, ok = cutQuoted(text, false); !ok {
				return nil, "", false
			}
			text = strings.TrimLeft(text, " \t\r\n")
		} else {
			end := 0
			for end < len(text) && text[end] != ',' && text[end] != closing {
				end += max(1, len(macroAt(text[end:])))
			}
			parameter = strings.TrimSpace(text[:end])
			text = text[end:]
		}
		switch list = append(list, parameter); {
		case text == "" || text[0] != ',' && text[0] != closing:
			return nil, "", false
		case text[0] == closing:
			return list, text[1:], true
		}
		text = text[1:]
	}
}

var leadingMacro = lazyregexp.New(`^` + macroSyntax)

// macroAt returns the user macro at the start of a text, or "".
func macroAt(text string) string {
	if !strings.HasPrefix(text, "{$") {
		return ""
	}
	return leadingMacro.FindString(text[:min(len(text), 512)])
}

// cutQuoted reads the double-quoted string at the start of text. \" is always an escape, and \\ is
// one if backslashes is true.
func cutQuoted(text string, backslashes bool) (inside, rest string, ok bool) {
	var b strings.Builder
	for i := 1; i < len(text); i++ {
		switch {
		case text[i] == '"':
			return b.String(), text[i+1:], true
		case strings.HasPrefix(text[i:], `\"`) || backslashes && strings.HasPrefix(text[i:], `\\`):
			i++
		}
		b.WriteByte(text[i])
	}
	return "", "", false
}
