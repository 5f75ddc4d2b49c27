package zabbixtemplate

import "testing"

const applications = `zabbix_export:
  templates:
    - template: T
      items:
        - key: expiry
          triggers: [{name: Soon, expression: '(last(/T/expiry) - now()) / 86400 < 7'}]
        - key: 'named[{HOST.NAME}]'
          triggers: [{name: Lost, expression: 'last(/T/named[{HOST.NAME}])=0'}]
        - key: &page 'web.page.get["http://{HOST.IP}/stats;csv"]'
          preprocessing: [{type: REGEX, parameters: ['# ([\s\S]*)', '\1']}, {type: CSV_TO_JSON, parameters: ['', '', '1']}]
        - key: lag
          preprocessing: [{type: XMLPATH, parameters: ["/set/row/field[@name='Lag']/text()"]}, {type: NOT_MATCHES_REGEX, parameters: [none]}]
        - {key: sum, preprocessing: [{type: XMLPATH, parameters: [sum(//n)]}]}
      discovery_rules:
        - name: Servers
          key: servers
          type: DEPENDENT
          master_item: {key: *page}
          preprocessing: [{type: JAVASCRIPT, parameters: ["return JSON.stringify(JSON.parse(value),['pool','name'])"]}]
          lld_macro_paths: [{lld_macro: '{#P}', path: $.pool}, {lld_macro: '{#N}', path: $.name}]
          item_prototypes:
            - key: 'up[{#P},{#N}]'
              type: DEPENDENT
              master_item: {key: *page}
              preprocessing: [{type: JSONPATH, parameters: ["$.[?(@.pool == '{#P}' && @.name == '{#N}')].up.first()"]}]
              trigger_prototypes: [{name: Down, expression: 'last(/T/up[{#P},{#N}])=0'}]
        - name: Databases
          key: databases
          lifetime: '0'
          preprocessing: [{type: JAVASCRIPT, parameters: ['return JSON.stringify(value.split("\n").map(function (n) { return ({"{#DB}": n}); }));']}]
          item_prototypes: [{key: 'size[{#DB}]', trigger_prototypes: [{name: Empty, expression: 'last(/T/size[{#DB}])=0'}]}]
        - name: Sources
          key: sources
          preprocessing:
            - type: JAVASCRIPT
              parameters: ['var m = value.match(/Host>(.*)</); if (m) { return JSON.stringify([{"{#H}": m[1]}]); } return "[]";']
          item_prototypes: [{key: 'behind[{#H}]'}]
`

func TestTemplatesOfApplications(t *testing.T) {
	expect(t, applications,
		"measure: '(double(value) - double(int(now))) / 86400.0'",
		"options: {host_macro: true}", `discovery: 'web.page.get["http://{HOST.CONN}/stats;csv"]'`,
		`cut: '# ([\s\S]*)', csv: true, json: '$.[?(@.pool == ''{#P}'' && @.name == ''{#N}'')].up'`,
		`xpath: '/set/row/field[@name=''Lag'']/text()', preprocess: [{reject: none}]`, `its XPath "sum(//n)" does not go`,
		`each: '([^\r\n]+)'`, `each: '\A(?s:.*?)(?:Host>(.*)<)'`,
		"value: size\n            transient: true", "value: up\n            warning_when",
		"3 tables and 3 checks. Not converted: 3 of 8 items, 1 of 4 triggers.")
}
