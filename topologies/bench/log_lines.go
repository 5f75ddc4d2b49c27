package main

import (
	"bufio"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// sampleMessages stand in for real logs when -logs names none.
var sampleMessages = []string{
	"Failed password for invalid user deploy from 203.100.113.170 port 40000 ssh2",
	"Accepted publickey for backup from 198.100.100.120 port 50000 ssh2: ED25519 key 100000000000",
	"pam_unix(sshd:session): session opened for user operator(uid=1000) by (uid=1) on terminal pts/10",
	`192.100.120.140 - - "GET /api/orders/10000000/items?page=10&size=100 HTTP/1.1" 200 10000 "-" "inventory-client/1.10" upstream=10.10.10.10:8000 time=1.000`,
	"IN=eth1 OUT= SRC=198.100.100.100 DST=10.10.10.100 LEN=100 TOS=0x10 TTL=100 ID=10000 DF PROTO=TCP SPT=40000 DPT=1000 WINDOW=10000 SYN URGP=1",
	"checkpoint complete: wrote 1000 buffers (10.1%); 1 WAL file(s) added, 1 removed, 10 recycled; write=100.100 s, sync=1.100 s, total=100.100 s",
	"Interface GigabitEthernet1/1/10 changed state to down; last input 10:10:10, 100000 packets, 100 input errors, 10 CRC",
}

// messagesIn returns the lines of the files that a pattern matches.
func messagesIn(pattern string) (messages []string, err error) {
	if pattern == "" {
		return sampleMessages, nil
	}
	files, err := filepath.Glob(pattern)
	if err != nil {
		return nil, fmt.Errorf("-logs %s: %w", pattern, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		messages = append(messages, strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' || r == '\r' })...)
	}
	if !slices.ContainsFunc(messages, func(m string) bool { return strings.Contains(m, logWord) && strings.Contains(m, logSubstring) }) {
		return nil, fmt.Errorf("-logs %s: no line has both %q and %q, which are searched for; include a log of sshd", pattern, logWord, logSubstring)
	}
	return messages, nil
}

// writeLogLines writes syslog lines from 500 hosts. Every digit of a message is replaced at random,
// so that repeating a small sample does not flatter compression.
func writeLogLines(name string, messages []string, count int) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	out, random, now := bufio.NewWriter(file), rand.New(rand.NewPCG(1, 1)), time.Now().UTC()
	for i := range count {
		message := []byte(messages[random.IntN(len(messages))])
		for at, c := range message {
			if c >= '0' && c <= '9' {
				message[at] = byte('0' + random.IntN(10))
			}
		}
		sent := now.Add(time.Duration(i-count) * time.Millisecond).Format("2006-01-02T15:04:05.000Z")
		fmt.Fprintf(out, "<38>1 %s host-%03d app %d - - %s\n", sent, random.IntN(500), 1000+random.IntN(30000), message)
	}
	return errors.Join(out.Flush(), file.Close())
}
