package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"time"

	"seriatim.invalid/seriatim"
)

type item struct {
	SKU   string `json:"sku"`
	Count int32  `json:"count"`
}

type renamed struct {
	OrderID string `json:"order-id"`
}

type payment struct {
	Type  string `json:"type"`
	Last4 string `json:"last4,omitempty"`
	IBAN  string `json:"iban,omitempty"`
}

type orderStatus string

type secret struct{ text string }

// samples has the values and risks of test/conformance/values.
var samples = map[string]valueCommand{
	"text-empty":       sample(""),
	"text-unicode":     sample("Zoë 東京 😀"),
	"text-escapes":     sample("a\"b\\c\n\t<&>"),
	"text-of-digits":   sample("007"),
	"text-like-a-time": sample("2026-03-01T12:00:00+02:00"),
	"text-secret":      sample("hunter2"),
	"false":            sample(false),
	"zero":             sample[int32](0),
	"int32-lowest":     sample[int32](-2147483648),
	"int64-safe":       sample[int64](9007199254740991),
	"int64-id":         sample[int64](1234567890123456789),
	"int64-negative":   sample[int64](-9007199254740993),
	"int64-highest":    sample[int64](math.MaxInt64),
	"float-sum":        sample(0.30000000000000004),
	"float-whole":      sample(3.0),
	"float-small":      sample(1e-7),
	"float-large":      sample(1e21),
	"float-tenth":      sample(0.1),
	"float-huge":       sample(2e23),
	"decimal-price":    sample(json.Number("19.99")),
	"decimal-zeros":    sample(json.Number("-100.50")),
	"decimal-long":     sample(json.Number("1234567890.123456789012")),
	"time-utc":         sampleBy(time.Date(2026, 3, 1, 10, 0, 0, 0, time.UTC), sameTime),
	"time-millis":      sampleBy(time.Date(2026, 3, 1, 10, 0, 0, 123e6, time.UTC), sameTime),
	"time-micros":      sampleBy(time.Date(2026, 3, 1, 10, 0, 0, 123456e3, time.UTC), sameTime),
	"time-nanos":       sampleBy(time.Date(2026, 3, 1, 10, 0, 0, 123456789, time.UTC), sameTime),
	"time-offset":      sampleBy(time.Date(2026, 3, 1, 12, 0, 0, 0, time.FixedZone("", 330*60)), sameTime),
	"time-null":        sample[*time.Time](nil),
	"date":             sample("2024-02-29"),
	"date-null":        sample[*string](nil),
	"uuid":             sample("123e4567-e89b-42d3-a456-426614174000"),
	"enum":             sample(orderStatus("PAID")),
	"optional-absent":  sample[*string](nil),
	"optional-zero":    sample(new(int32(0))),
	"list":             sample([]int32{3, 1, 2, 1}),
	"list-empty":       sample([]string{}),
	"list-unset":       sampleBy([]string(nil), slices.Equal),
	"list-with-null":   sample([]*int32{new(int32(1)), nil, new(int32(3))}),
	"list-of-records":  sample([]item{{"a", 1}, {"b", 2}}),
	"set":              sampleBy([]string{"apple", "fig", "pear"}, sameSet),
	"map":              sample(map[string]int32{"": 0, "a.b": 1, "ü": 2}),
	"map-empty":        sample(map[string]int32{}),
	"map-unset":        sampleBy(map[string]int32(nil), maps.Equal),
	"map-by-number":    sample(map[int32]string{1: "one", 20: "twenty"}),
	"record":           sample(item{"a", 1}),
	"record-renamed":   sample(renamed{"o-17"}),
	"union-first":      sample(payment{Type: "card", Last4: "4242"}),
	"union-second":     sample(payment{Type: "transfer", IBAN: "DE02"}),
	"untyped":          sample[any](object{"a": []any{1.0, 2.5, "x", true, nil}, "b": object{}}),

	"int64-as-float":    sampleBy(0.0, never),
	"int64-as-untyped":  sampleBy[any]("1234567890123456789", samePrint),
	"decimal-as-float":  sampleBy(0.0, never),
	"micros-as-instant": sampleBy(time.Date(2026, 3, 1, 10, 0, 0, 123456e3, time.UTC), time.Time.Equal),
	"nanos-as-instant":  sampleBy(time.Date(2026, 3, 1, 10, 0, 0, 123456789, time.UTC), time.Time.Equal),
	"offset-as-instant": sampleBy(time.Date(2026, 3, 1, 6, 30, 0, 0, time.UTC), time.Time.Equal),
	"null-as-instant":   sample(time.Time{}),
	"float-like-an-id":  sample(1.2345678901234568e18),
	"float-nan":         sample(math.NaN()),
	"text-broken":       sample("😀"[:2]),
	"secret":            sample(secret{"hunter2"}),
}

// never is the comparison of a type that can't hold the value.
func never(_, _ float64) bool { return false }

func samePrint(a, b any) bool { return fmt.Sprint(a) == fmt.Sprint(b) }

func sameTime(a, b time.Time) bool { return a.Format(time.RFC3339Nano) == b.Format(time.RFC3339Nano) }

func sameSet(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

type valueCommand func(context.Context, *seriatim.Client, command) (object, error)

type box[T any] struct {
	Cargo T `json:"cargo"`
}

func sample[T any](literal T) valueCommand {
	return sampleBy(literal, func(a, b T) bool { return reflect.DeepEqual(a, b) })
}

func sampleBy[T any](literal T, equal func(a, b T) bool) valueCommand {
	return func(ctx context.Context, client *seriatim.Client, c command) (object, error) {
		topic := seriatim.NewTopic(client, c.Topic, seriatim.JSON[box[T]]())
		if c.Op == "writeValue" {
			_, err := topic.Send(ctx, c.Group, box[T]{literal})
			return object{}, err
		}
		var read []T
		for record, err := range topic.Read(ctx, seriatim.ReadOptions{Group: c.Group}) {
			if err != nil {
				return nil, err
			}
			read = append(read, record.Value.Cargo)
		}
		return object{"equal": len(read) == 1 && equal(read[0], literal), "shown": fmt.Sprintf("%#v", read)}, nil
	}
}

func (d *driver) useValues(ctx context.Context, c command) (object, error) {
	run := samples[c.Name]
	if c.Op == "deposit" {
		run = depositors[c.Shape]
	}
	if run == nil {
		return object{"message": "the driver has no such value or shape"}, errors.ErrUnsupported
	}
	return run(ctx, d.client, c)
}
