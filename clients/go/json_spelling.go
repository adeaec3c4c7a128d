package seriatim

import (
	"bytes"
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var (
	isoTime     = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(:[\d.]+)?(?:(Z)|([+-]\d\d):?(\d\d))$`)
	isoDuration = regexp.MustCompile(
		`^(-?)P(?:(-?\d{1,6})D)?(?:T(?:(-?\d{1,12})H)?(?:(-?\d{1,12})M)?(?:(-?\d{1,12}(?:\.\d{1,9})?)S)?)?$`)
	standardBase64 = strings.NewReplacer("-", "+", "_", "/")
)

// goSpelling rewrites a value of another language so that encoding/json reads it. It gives nil
// unless the result means exactly the same. A quoted field has the option "string" in its tag.
func goSpelling(value []byte, kind shapeKind, isQuoted bool) []byte {
	text, isText := unquoted(value), value[0] == '"'
	var number []byte
	switch {
	case kind == shapeTime && isText:
		return goTime(string(text))
	case kind == shapeBytes && isText && bytes.Equal(text, value[1:len(value)-1]):
		padding := strings.Repeat("=", (4-len(text)%4)%4)
		return []byte(`"` + standardBase64.Replace(string(text)) + padding + `"`)
	case kind == shapeDuration && !isNumber(text):
		number = goDuration(string(text))
	case kind == shapeInteger && isNumber(text): // Not for a duration, where 1.0 can mean a second.
		number = plainInteger(text)
	case (kind == shapeFloat || kind == shapeDecimal) && isNumber(text):
		number = text
	}
	if isQuoted {
		return quoted(number)
	}
	return number
}

// storedSpelling gives the function that turns Go's spelling of a number into the form of this
// stored value, so that its writer can still read it. It gives nil if the forms are the same.
func storedSpelling(value []byte, kind shapeKind, isQuoted bool) func([]byte) []byte {
	switch isText := value[0] == '"'; {
	case value[0] == 'n':
		return nil
	case kind == shapeDuration && isText && bytes.ContainsRune(value, 'P'):
		return toISODuration
	case kind != shapeInteger && kind != shapeFloat && kind != shapeDecimal || isText == isQuoted:
		return nil
	case isText:
		return quoted
	}
	return bareNumber
}

func bareNumber(value []byte) []byte {
	if number := unquoted(value); isNumber(number) {
		return number
	}
	return value
}

func goTime(text string) []byte {
	parts := isoTime.FindStringSubmatch(text)
	if parts == nil {
		return nil
	}
	seconds, zone := parts[3], parts[4]
	if seconds == "" {
		seconds = ":00"
	}
	if zone == "" {
		zone = parts[5] + ":" + parts[6]
	}
	return fmt.Appendf(nil, `"%sT%s%s%s"`, parts[1], parts[2], seconds, zone)
}

func goDuration(text string) []byte {
	parts := isoDuration.FindStringSubmatch(text)
	if parts == nil || !strings.ContainsAny(text, "DHMS") {
		return nil
	}
	nanoseconds := new(big.Rat)
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} {
		if count, ok := new(big.Rat).SetString(parts[2+i]); ok {
			nanoseconds.Add(nanoseconds, count.Mul(count, big.NewRat(int64(unit), 1)))
		}
	}
	if parts[1] == "-" {
		nanoseconds.Neg(nanoseconds)
	}
	return []byte(nanoseconds.RatString())
}

func toISODuration(value []byte) []byte {
	nanoseconds, err := strconv.ParseInt(string(unquoted(value)), 10, 64)
	if err != nil {
		return value
	}
	seconds := strings.TrimRight(big.NewRat(nanoseconds, 1e9).FloatString(9), "0")
	seconds, isNegative := strings.CutPrefix(strings.TrimSuffix(seconds, "."), "-")
	if isNegative {
		return []byte(`"-PT` + seconds + `S"`)
	}
	return []byte(`"PT` + seconds + `S"`)
}
