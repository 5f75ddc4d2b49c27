package cli

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"

	"banyan/internal/settingsfile"
	"banyan/model"

	"golang.org/x/term"
)

// Input is standard input whose reads can be interrupted: they end with the context.
type Input struct {
	ctx    context.Context //nolint:containedctx // a reader is given none
	from   io.Reader
	buffer []byte // a private buffer, since an abandoned read may still write to it
}

// Read implements io.Reader.
func (i *Input) Read(b []byte) (int, error) {
	if i.buffer == nil {
		i.buffer = make([]byte, 64<<10) // as much as a pipe holds
	}
	buffer := i.buffer[:min(len(b), len(i.buffer))]
	n, err := interruptible(i.ctx, func() (int, error) { return i.from.Read(buffer) })
	return copy(b, buffer[:n]), err
}

// interruptible waits for a blocking read or for the end of ctx. An abandoned read ends with the process.
func interruptible[T any](ctx context.Context, read func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	if ctx.Err() == nil {
		go func() {
			value, err := read()
			done <- result{value, err}
		}()
	}
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		var none T
		return none, &model.Error{Kind: model.KindCanceled, Detail: "interrupted"}
	}
}

// Typist returns standard input if it is an interactive terminal, and otherwise nil.
func (c *Invocation) Typist() *Input {
	in, is := c.In.(*Input)
	if !is {
		return nil
	}
	if file, isFile := in.from.(*os.File); !isFile || !term.IsTerminal(int(file.Fd())) {
		return nil
	}
	return in
}

// AskUnseen prompts for a secret, with echo off.
func (c *Invocation) AskUnseen(in *Input, question string) (string, error) {
	terminal := int(in.from.(*os.File).Fd())
	before, err := term.GetState(terminal)
	if err != nil {
		return "", err
	}
	_, _ = c.Errs.Write([]byte(question))
	typed, err := interruptible(in.ctx, func() ([]byte, error) { return term.ReadPassword(terminal) })
	if in.ctx.Err() != nil {
		_ = term.Restore(terminal, before) // otherwise echo would stay off after the program ends
	}
	_, _ = c.Errs.Write([]byte("\n"))
	return string(typed), err
}

// AskSecret prompts for a password or token with echo off, or reads it from standard input.
func (c *Invocation) AskSecret(name string, asToken bool) (string, error) {
	terminal := c.Typist()
	if terminal == nil {
		text, err := c.ReadInput()
		return strings.TrimSpace(text), err
	}
	question := "Password of " + Clean(name) + ": "
	if asToken {
		question = "Token: "
	}
	typed, err := c.AskUnseen(terminal, question)
	return strings.TrimSpace(typed), err
}

// ReadFile reads a settings file, or standard input.
func (c *Invocation) ReadFile(name string) ([]byte, error) {
	from := c.In
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, &model.Error{Kind: model.KindNotFound, Err: err, Remedy: "name a settings file; `banyan export` writes one"}
		}
		defer func() { _ = file.Close() }()
		from = file
	}
	return io.ReadAll(io.LimitReader(from, settingsfile.MaxFileBytes+1))
}

// Beside opens files whose names are relative to the folder of another file.
func Beside(name string) settingsfile.Open {
	return func(other string) ([]byte, error) {
		if !filepath.IsAbs(other) {
			other = filepath.Join(filepath.Dir(name), other)
		}
		file, err := os.Open(other)
		if err != nil {
			return nil, err
		}
		defer func() { _ = file.Close() }()
		return io.ReadAll(io.LimitReader(file, settingsfile.MaxFileBytes+1))
	}
}
