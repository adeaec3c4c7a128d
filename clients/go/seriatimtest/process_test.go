package seriatimtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAMissingOrBrokenProgramGivesAClearError(t *testing.T) {
	broken := filepath.Join(t.TempDir(), "seriatim")
	if err := os.WriteFile(broken, []byte("#!/bin/sh\necho unknown flag >&2\nexit 2\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	wants := map[string]string{broken + "-missing": "SERIATIM_BIN", broken: "unknown flag"}
	for program, want := range wants {
		t.Setenv("SERIATIM_BIN", program)
		if _, err := startProcess(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q in it", err, want)
		}
	}
}
