package snmptrap

import (
	"bytes"
	"fmt"
)

// token is a token of a MIB module: a name or keyword, a number, a string without its quotes, or
// punctuation.
type token struct {
	kind tokenKind
	text string
}

type tokenKind uint8

const (
	tokenEnd tokenKind = iota
	tokenWord
	tokenNumber
	tokenQuoted
	tokenPunctuation // one of ::= { } ( ) [ ] , ; | . or any other character
)

// scanner reads tokens.
type scanner struct {
	text []byte
	at   int
	line int
}

// scan returns the next token. A comment runs to the end of its line: the standard also lets a
// second -- end it, but few modules rely on that.
func (s *scanner) scan() (token, error) {
	s.skip()
	if s.at == len(s.text) {
		return token{}, nil
	}
	from := s.at
	switch c := s.text[from]; {
	case isLetter(c) || isDigit(c):
		s.word()
		text := string(s.text[from:s.at])
		if isNumber(text) {
			return token{tokenNumber, text}, nil
		}
		return token{tokenWord, text}, nil
	case c == '"' || c == '\'':
		return s.quoted(c)
	case bytes.HasPrefix(s.text[from:], []byte("::=")):
		s.at += len("::=")
		return token{tokenPunctuation, "::="}, nil
	}
	s.at++
	return token{tokenPunctuation, string(s.text[from:s.at])}, nil
}

// skip skips whitespace and comments.
func (s *scanner) skip() {
	for s.at < len(s.text) {
		switch c := s.text[s.at]; {
		case c == '\n':
			s.line++
		case c == '-' && bytes.HasPrefix(s.text[s.at:], []byte("--")):
			end := bytes.IndexByte(s.text[s.at:], '\n')
			if end < 0 {
				s.at = len(s.text)
				return
			}
			s.at += end
			continue
		case !isBlank(c):
			return
		}
		s.at++
	}
}

func (s *scanner) word() {
	for ; s.at < len(s.text); s.at++ {
		c := s.text[s.at]
		hyphen := c == '-' && !bytes.HasPrefix(s.text[s.at:], []byte("--"))
		alphanumeric := isLetter(c) || isDigit(c)
		if !alphanumeric && c != '_' && !hyphen {
			return
		}
	}
}

func (s *scanner) quoted(quote byte) (token, error) {
	length := bytes.IndexByte(s.text[s.at+1:], quote)
	if length < 0 {
		return token{}, fmt.Errorf("the string that begins in line %d has no end", s.line)
	}
	text := s.text[s.at+1:][:length]
	s.line += bytes.Count(text, []byte{'\n'})
	s.at += length + 2
	return token{tokenQuoted, string(text[:min(len(text), maxHint)])}, nil
}

// maxHint is how many bytes of a quoted string are kept. Only display hints are needed, and those
// are short.
const maxHint = 64

func isLetter(c byte) bool { return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' }
func isDigit(c byte) bool  { return c >= '0' && c <= '9' }

// isBlank reports whether c is whitespace within a line, or the end-of-file mark of DOS.
func isBlank(c byte) bool {
	switch c {
	case ' ', '\t', '\r', '\f', '\v', 0x1a:
		return true
	}
	return false
}

func isNumber(word string) bool {
	for i := range len(word) {
		if !isDigit(word[i]) {
			return false
		}
	}
	return true
}
