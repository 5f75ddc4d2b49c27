package auth

import (
	"strconv"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/core/releases"
)

func TestGuessesAtADeviceLoginAreLimited(t *testing.T) {
	hasher, now := NewPasswords(), time.Now()
	hash, err := hasher.hashAny(t.Context(), "short")
	if err != nil {
		t.Fatal(err)
	}
	login := newDeviceLogin(loginKey{}, hash)
	try := func(password, source string, want bool) {
		t.Helper()
		if err := login.check(t.Context(), hasher, password, source, now); (err == nil) != want {
			t.Errorf("%s from %s: %v", password, source, err)
		}
	}

	for range MostTries {
		try("old", "forgotten", false)
		try("short", "plug", true)
	}
	try("short", "forgotten", false)

	for i := range maxLoginGuesses - MostTries {
		try("guess", strconv.Itoa(i), false)
	}
	try("short", "new", false)
	try("short", "plug", true)

	now = now.Add(lockoutWindow)
	try("short", "new", true)
	try("short", "forgotten", true)
}

func TestLoginWaitsForTheLastMembersUpgrade(t *testing.T) {
	tokens := &Tokens{releases: releases.NewNode(nil)}
	tokens.releases.SetShared(&releases.Version{})
	if _, err := tokens.createLogin(t.Context(), nil, tokenTerms{}, nil); model.KindOf(err) != model.KindConflict {
		t.Errorf("a login that an older member would lose: %v", err)
	}
}
