package zabbix

import (
	"strings"
	"testing"
)

func TestValuesFromXML(t *testing.T) {
	f := startFake(t, nil, map[string]string{"names": "a\nb", "text": "access denied", "broken": "<list><row></list>", "xml": `<?xml version="1.0"?>
<list xmlns:xsi="x"><row><f id="name">a</f><f id="value">1</f></row><row><f id="name">b</f><f id="value">2</f><f id="null" xsi:nil="true"/></row></list>`})
	open(t, f, `points:
  named: {key: xml, xpath: "/list/row[f/text()='b']/f[@id='value']/text()"}
  placed: {key: xml, xpath: "/list/row[2]/f[1]/@id", type: string}
  empty: {key: xml, xpath: "/list/row/f[@id='null']/text()"}
  many: {key: xml, xpath: "/list/row/f[@id='value']/text()"}
  text: {key: text, xpath: /list/text()}
  broken: {key: broken, xpath: /list/text()}
tables:
  rows: {discovery: names, each: (.+), index: "{#N}", columns: {value: {key: xml, xpath: "/list/row[f/text()='{#N}']/f[2]/text()"}}}`, nil).
		poll("named 2 good", "placed name good", "empty not-supported", "many device-error", "text device-error", "broken device-error",
			"rows/a:value 1 good", "rows/b:value 2 good", "problems has 2 values")
}

func TestValuesFromCSVAtTheDevicesHost(t *testing.T) {
	const profile = `
tables:
  servers:
    discovery: &page get[http://{HOST.CONN}/stats]
    cut: &body '(?s)# (.*)'
    csv: true
    index: ["{#POOL}", "{#NAME}"]
    macros: {"{#POOL}": $.pool, "{#NAME}": $.name}
    columns:
      load: {key: *page, cut: *body, csv: true, json: "$[?(@.pool == '{#POOL}' && @.name == '{#NAME}')].load"}`
	const page = "get[http://127.0.0.1/stats]"
	f := startFake(t, nil, map[string]string{page: "HTTP/1.1 200 OK\r\n\r\n# pool,name,load,\na,x,1,\nb,x,2,\nb,y,3,\n\n"})
	r := open(t, f, "options: {host_macro: true}"+profile, nil)
	r.poll("servers/a-x:load 1 good", "servers/b-x:load 2 good", "servers/b-y:load 3 good")
	for reply, want := range map[string]string{"HTTP/1.1 503": "does not match cut", "# a\n1,2": "more fields", "# a\n\"1": "not CSV"} {
		f.set(page, reply)
		r.poll("servers/a-x:load bad", "problems "+want)
	}

	open(t, f, profile, nil).poll()
	if asked := f.requests("get"); !strings.Contains(asked[len(asked)-1], hostMacro) {
		t.Errorf("a macro that is not declared was replaced: %q", asked)
	}
}
