package seriatim

import (
	"bytes"
	"encoding/json"
)

// jsonScanner moves through JSON that encoding/json has accepted or written. It checks nothing, and
// so takes a small part of the time of a second decoding.
type jsonScanner struct {
	data []byte
	at   int
}

// peek moves to the next name, value or closing bracket, and gives its first byte.
func (s *jsonScanner) peek() byte {
	for ; ; s.at++ {
		if c := s.data[s.at]; c > ' ' && c != ',' && c != ':' {
			return c
		}
	}
}

// enter passes an opening bracket.
func (s *jsonScanner) enter() {
	s.peek()
	s.at++
}

// more tells whether an object or an array goes on. If not, it passes the closing bracket.
func (s *jsonScanner) more() bool {
	if c := s.peek(); c != '}' && c != ']' {
		return true
	}
	s.at++
	return false
}

// next passes a name or a whole value, and gives its bytes.
func (s *jsonScanner) next() []byte {
	first := s.peek()
	data, start, end := s.data, s.at, s.at+1
	switch first {
	case '{', '[':
		for s.enter(); s.more(); {
			s.next()
		}
		end = s.at
	case '"':
		for ; data[end] != '"'; end++ {
			if data[end] == '\\' {
				end++
			}
		}
		end++
	default:
		for end < len(data) && !endsLiteral(data[end]) {
			end++
		}
	}
	s.at = end
	return data[start:end]
}

func endsLiteral(c byte) bool { return c <= ' ' || c == ',' || c == '}' || c == ']' }

// unquoted gives the content of a JSON string, and any other value as it is.
func unquoted(value []byte) []byte {
	if value[0] != '"' {
		return value
	}
	content := value[1 : len(value)-1]
	if bytes.IndexByte(content, '\\') < 0 {
		return content
	}
	var text string
	_ = json.Unmarshal(value, &text) // The string is valid.
	return []byte(text)
}

// quoted makes a JSON string of a number. Any other value stays as it is.
func quoted(value []byte) []byte {
	if !startsNumber(value) {
		return value
	}
	return []byte(`"` + string(value) + `"`)
}

func startsNumber(text []byte) bool {
	return len(text) > 0 && (text[0] == '-' || '0' <= text[0] && text[0] <= '9')
}

// jsonEditor is a scanner that makes a copy of its JSON with some changes.
type jsonEditor struct {
	jsonScanner
	edited []byte // Stands for data[:copied]. Nil: no changes.
	copied int
}

// replaceLast changes the name or the value that the scanner has just passed.
func (e *jsonEditor) replaceLast(old, text []byte) {
	if e.edited == nil {
		e.edited = make([]byte, 0, len(e.data)+len(text))
	}
	e.edited = append(append(e.edited, e.data[e.copied:e.at-len(old)]...), text...)
	e.copied = e.at
}

func (e *jsonEditor) result() []byte {
	if e.edited == nil {
		return e.data
	}
	return append(e.edited, e.data[e.copied:]...)
}
