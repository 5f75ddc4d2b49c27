package main

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
)

// logFormats are what servers and network devices log, the most frequent first. writeLogLines
// replaces the digits.
var logFormats = strings.Split(strings.TrimSpace(`
sshd[10000]: Failed password for {user} from {ip} port 40000 ssh2
{ip} - {user} "{method} {path}?page=10&size=100 HTTP/1.1" 200 {n} "-" "{agent}/1.10" upstream={ip}:8000 time=1.000
sshd[10000]: Failed password for invalid user {user} from {ip} port 40000 ssh2
kernel: [{n}.100000] IN={port} OUT= SRC={ip} DST={ip} LEN={n} TTL=100 ID={n} PROTO=TCP SPT=40000 DPT={n} SYN
sshd[10000]: Disconnected from authenticating user {user} {ip} port 50000 [preauth]
sshd[10000]: Invalid user {user} from {host} port 50000
systemd[1]: Started session {n} of user {user}.
{unit}[{n}]: request {hex} to {host} finished in {n} ms with {n} bytes
sshd[10000]: Accepted publickey for {user} from {ip} port 50000 ssh2: ED25519 {hex}
CRON[{n}]: ({user}) CMD (/usr/local/bin/{unit} --config {path}.conf)
dhcpd[{n}]: DHCPACK on {ip} to {mac} ({word}-{n}) via {port}
postfix/smtp[{n}]: {hex}: to=<{user}@{host}>, relay={host}[{ip}]:25, delay=1.1, status=sent
named[{n}]: client {ip}#{n}: query ({host}) denied
postgres[{n}]: checkpoint complete: wrote {n} buffers (10.1%); write=100.100 s, sync=1.100 s
Interface GigabitEthernet1/1/10 changed state to down; {n} packets, {n} input errors, {n} CRC
sudo: {user} : TTY=pts/1 ; PWD={path} ; USER=root ; COMMAND=/usr/bin/systemctl restart {unit}
{unit}[{n}]: cannot open {path}: {error}
{unit}[{n}]: connection to {host}:{n} lost: {error}; retrying in {n} s
hostapd: {port}: STA {mac} IEEE 802.11: associated (aid {n})
chronyd[{n}]: Selected source {ip} ({host})
systemd[1]: {unit}.service: Main process exited, code=exited, status={n}
kernel: [{n}.100000] Out of memory: Killed process {n} ({unit}) total-vm:{n}kB, anon-rss:{n}kB
openvpn[{n}]: {user}/{ip}:{n} peer connection initiated
smartd[{n}]: Device: /dev/{word}, temperature changed from 10 to 10
bgpd[{n}]: neighbor {ip} down: {error}
containerd[{n}]: level=info msg="{word} {word}" id={hex}{hex} namespace={word}
plc-{n}: {word} {word} outside its range: {n}.10, limit {n}
backup[{n}]: {path} copied to {host}, {n} files, {n} unchanged
`), "\n")

var logVocabulary = map[string][]string{
	"word": strings.Fields(`amber basin cedar delta ember fjord grove harbor inlet juniper kiln ledge meadow north orchid pump quarry ridge
		summit tank upland valve west yard zinc orders items reports assets login search billing export images static archive`),
	"user":   strings.Fields("root root root admin deploy backup operator git postgres test guest oracle ubuntu www-data ftp support monitor pi scada service"),
	"unit":   strings.Fields("nginx haproxy collector gateway indexer scheduler mailer cache exporter updater"),
	"method": strings.Fields("GET GET GET POST PUT DELETE"),
	"agent":  strings.Fields("curl inventory-client Mozilla python-requests okhttp"),
	"port":   strings.Fields("eth1 eth1 bond1 vlan100 wlan1"),
	"error":  {"connection refused", "permission denied", "no such file or directory", "timed out", "hold timer expired", "broken pipe"},
}

var logSlot = regexp.MustCompile(`\{[a-z]+\}`)

// sampleMessages stand in for real logs when -logs names none. They are generated to be no easier to
// compress than public logs of sshd, Linux and Apache.
func sampleMessages() (messages []string) {
	random := rand.New(rand.NewPCG(2, 2))
	pick := func(slot string) string { return logVocabulary[slot][random.IntN(len(logVocabulary[slot]))] }
	fill := func(slot string) string {
		switch slot = strings.Trim(slot, "{}"); slot {
		case "n":
			return strings.Repeat("1", 1+random.IntN(5))
		case "ip":
			return fmt.Sprintf("%d.%d.%d.%d", random.IntN(224), random.IntN(256), random.IntN(256), random.IntN(256))
		case "hex":
			return fmt.Sprintf("%010x", random.Uint64N(1<<40))
		case "mac":
			return strings.ReplaceAll(fmt.Sprintf("% x", fmt.Sprint(random.Uint64())[:6]), " ", ":")
		case "host":
			return pick("word") + "." + pick("word") + ".example"
		case "path":
			return "/" + pick("word") + "/" + pick("word") + "/" + pick("word")
		}
		return pick(slot)
	}
	formats := rand.NewZipf(random, 1.1, 3, uint64(len(logFormats)-1))
	for range 6000 {
		messages = append(messages, "Mar 10 10:10:10 "+pick("word")+" "+logSlot.ReplaceAllStringFunc(logFormats[formats.Uint64()], fill))
	}
	return messages
}
