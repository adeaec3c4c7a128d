package seriatim

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
)

// An exponent adds at most this many zeros to an integer, so a short number can't fill the memory.
const integerZerosMax = 308

// exactNumber is the exact value of a JSON number. Equal numbers give equal structs.
type exactNumber struct {
	sign, digits string // The digits have no zeros at their ends.
	exponent     int
}

func exactOf(number string) exactNumber {
	unsigned := strings.TrimPrefix(number, "-")
	mantissa, power, _ := strings.Cut(strings.ToLower(unsigned), "e")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	digits := strings.TrimRight(whole+fraction, "0")
	if digits == "" {
		return exactNumber{}
	}
	exponent, _ := strconv.ParseInt(power, 10, 30) // 0 without one, and the bound for a huge one.
	sign := number[:len(number)-len(unsigned)]
	return exactNumber{sign, strings.TrimLeft(digits, "0"), int(exponent) + len(whole) - len(digits)}
}

func isNumber(text []byte) bool {
	return startsNumber(text) && text[len(text)-1] > ' ' && json.Valid(text)
}

// plainInteger writes a number such as 3.0 or 1e3 with digits only. It gives nil for a fraction.
func plainInteger(number []byte) []byte {
	switch d := exactOf(string(number)); {
	case d.digits == "":
		return []byte("0")
	case d.exponent < 0 || d.exponent > integerZerosMax:
		return nil
	default:
		return []byte(d.sign + d.digits + strings.Repeat("0", d.exponent))
	}
}

// isRounded tells whether a float of this size would be written as another number.
func isRounded(number []byte, bits int) bool {
	safeDigits := 15
	if bits == 32 {
		safeDigits = 6
	}
	if len(number) <= safeDigits && !bytes.ContainsAny(number, "eE") {
		return false
	}
	float, err := strconv.ParseFloat(string(number), bits)
	written := strconv.AppendFloat(make([]byte, 0, 32), float, 'f', -1, bits)
	if err != nil || bytes.Equal(written, number) {
		return false
	}
	return exactOf(string(written)) != exactOf(string(number)) && !isLongerPrint(string(number), float)
}

// isLongerPrint recognises a float that has more digits than it needs. C's %.17g writes 17 digits,
// and Java 17 writes up to 18 before an exponent. An id or an amount of money does not count.
func isLongerPrint(number string, float float64) bool {
	given, digits := exactOf(number), 17
	if strings.ContainsAny(number, "eE") {
		digits = min(len(given.digits), 18)
	} else if _, fraction, _ := strings.Cut(number, "."); len(fraction) < 5 {
		return false
	}
	return given == exactOf(strconv.FormatFloat(float, 'e', digits-1, 64))
}
