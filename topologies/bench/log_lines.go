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

// messagesIn returns the lines of the files that a pattern matches.
func messagesIn(pattern string) (messages []string, err error) {
	if pattern == "" {
		return sampleMessages(), nil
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
	out := bufio.NewWriter(file)
	random := rand.New(rand.NewPCG(1, 1))
	now := time.Now().UTC()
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
