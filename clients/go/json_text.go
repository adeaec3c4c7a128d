package seriatim

import (
	"bytes"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// hasInvalidUnicode finds in valid JSON what encoding/json reads as U+FFFD: bytes that are not
// UTF-8, and half a surrogate pair.
func hasInvalidUnicode(data []byte) bool {
	if !utf8.Valid(data) {
		return true
	}
	for r, rest := nextEscape(data); rest != nil; r, rest = nextEscape(rest) {
		if !utf16.IsSurrogate(r) {
			continue
		}
		second, after := nextEscape(rest)
		if !bytes.HasPrefix(rest, []byte(`\u`)) || utf16.DecodeRune(r, second) == utf8.RuneError {
			return true
		}
		rest = after
	}
	return false
}

// hasReplacedText tells whether encoding/json has replaced invalid UTF-8 as it wrote this JSON. It
// escapes U+FFFD only then.
func hasReplacedText(data []byte) bool {
	for r, rest := nextEscape(data); rest != nil; r, rest = nextEscape(rest) {
		if r == utf8.RuneError {
			return true
		}
	}
	return false
}

// nextEscape finds the next \uXXXX. The rest is nil if there is none.
func nextEscape(data []byte) (r rune, rest []byte) {
	for {
		at := bytes.IndexByte(data, '\\')
		if at < 0 {
			return 0, nil
		}
		if data[at+1] == 'u' {
			code, _ := strconv.ParseUint(string(data[at+2:at+6]), 16, 16)
			return rune(code), data[at+6:]
		}
		data = data[at+2:]
	}
}
