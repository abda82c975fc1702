package histories

import (
	"bytes"
	"math"
	"strconv"
)

// canonicalNumber adds a number as it is written in EDN or JSON. Whole numbers are the same however they are written: 42, 42.0, 4.2e1,
// 42N and 42M. Others have one text for each value, as 1.5 for 1.50.
func (t *tree) canonicalNumber(token []byte) int32 {
	if n, ok := parseInt(token); ok {
		return t.add(node{kind: integer, num: n})
	}
	digits, exponent, negative, ok := splitDecimal(token)
	if !ok { // a ratio, or another base
		return t.add(node{kind: other, text: token})
	}
	const longest = 400 // as a double has at most
	var b []byte
	if negative {
		b = append(b, '-')
	}
	switch zeros := exponent; {
	case len(digits) == 0:
		return t.add(node{kind: integer})
	case zeros >= 0 && len(digits)+zeros <= longest:
		b = append(append(b, digits...), bytes.Repeat([]byte{'0'}, zeros)...)
		if n, ok := parseInt(b); ok {
			return t.add(node{kind: integer, num: n})
		}
	case zeros < 0 && -zeros < len(digits):
		point := len(digits) + zeros
		b = append(append(append(b, digits[:point]...), '.'), digits[point:]...)
	case zeros < 0 && -zeros <= longest:
		b = append(append(append(b, "0."...), bytes.Repeat([]byte{'0'}, -zeros-len(digits))...), digits...)
	default:
		b = strconv.AppendInt(append(append(b, digits...), 'e'), int64(zeros), 10)
	}
	return t.add(node{kind: other, text: b})
}

// splitDecimal takes a number apart: it is digits, which neither begin nor end with a zero, times ten to the power of exponent.
func splitDecimal(token []byte) (digits []byte, exponent int, negative, ok bool) {
	if len(token) > 0 && (token[0] == '-' || token[0] == '+') {
		negative = token[0] == '-'
		token = token[1:]
	}
	if n := len(token); n > 1 && (token[n-1] == 'N' || token[n-1] == 'M') {
		token = token[:n-1]
	}
	token, power, scaled := bytes.Cut(bytes.ToLower(token), []byte{'e'})
	if scaled {
		n, err := strconv.ParseInt(string(power), 10, 32)
		if err != nil {
			return nil, 0, false, false
		}
		exponent = int(n)
	}
	whole, part, _ := bytes.Cut(token, []byte{'.'})
	digits = append(append(make([]byte, 0, len(token)), whole...), part...)
	if len(whole) == 0 || len(whole) > 1 && whole[0] == '0' || len(bytes.Trim(digits, "0123456789")) > 0 {
		return nil, 0, false, false
	}
	exponent -= len(part)
	trimmed := bytes.TrimRight(digits, "0")
	exponent += len(digits) - len(trimmed)
	return bytes.TrimLeft(trimmed, "0"), exponent, negative, true
}

// parseInt reads a whole number of plain digits.
func parseInt(token []byte) (n int64, ok bool) {
	if len(token) == 0 {
		return 0, false
	}
	digits, negative := token, token[0] == '-'
	if negative || token[0] == '+' {
		digits = token[1:]
	}
	if len(digits) == 0 || len(digits) > 1 && digits[0] == '0' {
		return 0, false
	}
	for _, c := range digits { // below zero, where there is one number more
		if c < '0' || c > '9' || n < (math.MinInt64+int64(c-'0'))/10 {
			return 0, false
		}
		n = 10*n - int64(c-'0')
	}
	if !negative {
		n = -n
	}
	return n, negative || n >= 0
}
