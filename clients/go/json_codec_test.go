package seriatim

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"math/rand"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/quick"
	"time"
)

// reads checks what a T writes after it has read a message. An empty text stands for a refusal.
func reads[T any](t *testing.T, data, want string) {
	t.Helper()
	var written []byte
	if value, err := JSON[T]().Decode([]byte(data)); err == nil {
		written, err = json.Marshal(&value)
		must(t, err)
	}
	equal(t, string(written), want)
}

func beginsWith(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.HasPrefix(err.Error(), text) {
		t.Fatalf("got %v, want an error that begins with %q", err, text)
	}
}

func refusesToRead[T any](t *testing.T, data, problem string) {
	t.Helper()
	_, err := JSON[T]().Decode([]byte(data))
	beginsWith(t, err, problem)
	equal(t, blamesBytes(err), true)
}

func writes[T any](t *testing.T, value T, want string) {
	t.Helper()
	data, err := JSON[T]().Encode(value)
	must(t, err)
	equal(t, string(data), want)
}

func refusesToWrite[T any](t *testing.T, value T, problem string) {
	t.Helper()
	_, err := JSON[T]().Encode(value)
	beginsWith(t, err, problem)
}

type box[T any] struct {
	V T `json:"v"`
}

type card struct {
	Limit int `json:"limit,omitempty"`
}

type quotedID struct {
	ID int64 `json:"id,string"`
}

func TestJSONReadsTheFormsOfOtherLanguages(t *testing.T) {
	reads[[]int64](t, `[3.0, 1E3, -0.0, 120e-1, "-9007199254740993"]`, `[3,1000,0,12,-9007199254740993]`)
	reads[map[string]*float64](t, `{"a":"19.90","b":null}`, `{"a":19.9,"b":null}`)
	reads[[]json.Number](t, `["-100.50",1.0]`, `[-100.50,1.0]`)
	reads[[]quotedID](t, `[{"id":7},{"id":"8","new":1}]`, `[{"id":"7"},{"id":"8"}]`)
	reads[*big.Int](t, `1e+21`, `1000000000000000000000`)
	reads[[]time.Time](t, `["2026-03-01T12:00+05:30","2026-03-01 10:00:00.5-0100"]`,
		`["2026-03-01T12:00:00+05:30","2026-03-01T10:00:00.5-01:00"]`)
	reads[[]time.Duration](t, `["PT1M0.5S","-P1D","PT-08S",5]`, `[60500000000,-86400000000000,-8000000000,5]`)
	reads[[]byte](t, `"-_8"`, `"+/8="`)
}

func TestJSONRefusesWhatItWouldHaveToGuess(t *testing.T) {
	for _, data := range []string{`1.5`, `"007"`, `""`, `"1 "`, `1e3`, `1e99999999999`, `true`, `[1`, ``} {
		reads[int8](t, data, "")
	}
	for _, data := range []string{`"P1M"`, `"PT"`, `1.0`, `"P999999D"`} {
		reads[time.Duration](t, data, "")
	}
	reads[time.Time](t, `"2026-03-01T12:00:00"`, "")
	reads[positive](t, `{"N":"-1"}`, "")
}

func TestJSONNamesTheFieldThatDoesNotFit(t *testing.T) {
	refusesToRead[box[[]int8]](t, `{"v":["1",1.5]}`, "the field v[] does not fit the type int8")
	refusesToRead[box[time.Time]](t, `{"v":"2026-03-01"}`, "the field v does not fit the type time.Time")
	refusesToRead[box[json.Number]](t, `{"v":"x"}`, "the field v does not fit the type json.Number")
	refusesToRead[[]quotedID](t, `[{"id":"1"},{"id":"x"}]`, "the field [].id does not fit the type int64")
}

func TestJSONRefusesToReadAValueThatWouldChange(t *testing.T) {
	refusesToRead[box[any]](t, `{"v":{"key":[9007199254740993]}}`, "the field v.*[] has a number")
	refusesToRead[box[float32]](t, `{"v":16777217}`, "the field v has a number")
	refusesToRead[float64](t, `"0.1234567890123456789"`, "the value has a number")
	refusesToRead[float64](t, `1.234567890123456768e18`, "the value has a number")
	refusesToRead[float64](t, `123456789012345.59`, "the value has a number")
	refusesToRead[float64](t, `1e-400`, "the value has a number")
	refusesToRead[box[[1]int]](t, `{"v":[1,2]}`, "the field v has more elements")
	refusesToRead[box[string]](t, `{"v":"\ud83d"}`, "the field v has invalid Unicode")
	refusesToRead[box[map[string]int]](t, "{\"v\":{\"\xff\":1}}", "the field v.* has invalid Unicode")
	refusesToRead[box[time.Time]](t, `{"v":"2026-03-01T12:00:00.0000000001Z"}`, "the field v has a time")
	refusesToRead[card](t, `{"limit":1,"LIMIT":2}`, "the field limit would read several members")

	reads[[]float64](t, `[0.10000000000000001,1.9999999999999998E23]`, `[0.1,2e+23]`)
	reads[[]float64](t, `[1.0E21,1e-07,0.30000000000000004]`, `[1e+21,1e-7,0.30000000000000004]`)
	reads[string](t, `"\ud83d\ude00\\ud83d"`, `"😀\\ud83d"`)
	reads[card](t, `{"id":9007199254740993,"text":"\ud83d"}`, `{}`)
	reads[[]card](t, `[{"LIMIT":1},{"limit":2}]`, `[{"limit":1},{"limit":2}]`)
	reads[struct{ Ab, AB int }](t, `{"AB":2,"Ab":1}`, `{"Ab":1,"AB":2}`)
	reads[json.RawMessage](t, `[9007199254740993,"\ud83d"]`, `[9007199254740993,"\ud83d"]`)
}

// payout reads itself, and ignores the member Legacy.
type payout struct {
	Account float64
	Note    string
	Legacy  float64
}

func (p *payout) UnmarshalJSON(data []byte) error {
	type plain payout
	defer func() { p.Legacy = 0 }()
	return json.Unmarshal(data, (*plain)(p))
}

func TestJSONChecksTheFieldsOfAStructThatReadsItself(t *testing.T) {
	refusesToRead[box[payout]](t, `{"v":{"Account":1234567890123456789}}`, "the field v.Account has a number")
	refusesToRead[payout](t, `{"Note":"\ud83d"}`, "the field Note has invalid Unicode")
	reads[payout](t, `{"Legacy":1234567890123456789}`, `{"Account":0,"Note":"","Legacy":0}`)
}

type secret string

func (secret) MarshalText() ([]byte, error) { return []byte("***"), nil }

type guarded struct {
	sync.Mutex
	Cents  int
	frozen bool
	cache  int `json:"-"`
}

type event struct {
	time.Time
	Name string
}

func TestJSONRefusesToWriteAValueThatWouldChange(t *testing.T) {
	type left struct{ N int }
	type right struct{ N int }
	type both struct {
		left
		right
	}
	loop := &box[any]{}
	loop.V = loop
	refusesToWrite(t, []*guarded{nil, {frozen: true}}, "the field [].frozen is unexported")
	refusesToWrite(t, map[string]any{"a": &guarded{frozen: true}}, "the field *.frozen is unexported")
	refusesToWrite(t, both{right: right{1}}, "the field N is ambiguous")
	refusesToWrite(t, event{Name: "a"}, "the field Name is lost")
	refusesToWrite(t, map[int]big.Int{1: {}}, "the field * needs a method of its pointer")
	refusesToWrite(t, box[secret]{"pin"}, "the field v is written as another text")
	refusesToWrite(t, box[string]{"\xff"}, "the field v has invalid Unicode")
	refusesToWrite(t, box[map[string]int]{map[string]int{"\xff": 1}}, "the field v.* has invalid Unicode")
	refusesToWrite(t, box[float64]{math.NaN()}, "the field v is not a finite number")
	refusesToWrite(t, box[any]{[]any{1.5, map[string]any{"a": "\xff"}}}, "the field v[].* has invalid Unicode")
	refusesToWrite(t, loop, "the field v is nested too deeply")
}

func TestJSONWritesTheBytesOfEarlierReleases(t *testing.T) {
	writes(t, &guarded{cache: 1}, `{"Cents":0}`)
	writes(t, event{}, `"0001-01-01T00:00:00Z"`)
	writes(t, map[int]*big.Int{1: {}}, `{"1":0}`)
	writes(t, box[big.Int]{}, `{"v":0}`)
	writes(t, "\ufffd<", "\"\ufffd\\u003c\"")
	writes(t, json.RawMessage(`"\ufffd"`), `"\ufffd"`)
	writes(t, map[string]any{
		"id": int64(1234567890123456789), "at": time.UnixMilli(1500).UTC(), "for": time.Second,
		"data": []byte{251}, "price": json.Number("1.50"), "large": 1e21, "none": []int(nil), "quoted": quotedID{7},
	}, `{"at":"1970-01-01T00:00:01.5Z","data":"+w==","for":1000000000,"id":1234567890123456789,`+
		`"large":1e+21,"none":null,"price":1.50,"quoted":{"id":"7"}}`)
}

func randomValue[T any](seed int64) T {
	value, _ := quick.Value(reflect.TypeFor[T](), rand.New(rand.NewSource(seed)))
	return value.Interface().(T)
}

// validText is a random string that is rich in the characters of JSON's syntax.
type validText string

func (validText) Generate(random *rand.Rand, _ int) reflect.Value {
	letters, text := []rune("au\"\\{}[],: \n<ü😀\ufffd"), ""
	for range random.Intn(6) {
		text += string(letters[random.Intn(len(letters))])
	}
	return reflect.ValueOf(validText(text))
}

func TestRandomValuesComeBackEqualWithTheBytesOfTheStandardLibrary(t *testing.T) {
	type record struct {
		ID       uint64
		Quoted   int64 `json:",string"`
		Small    float32
		Pair     [2]float64
		Data     []byte
		List     []*struct{ Text validText }
		Set      map[validText]struct{}
		ByNumber map[int16]bool
	}
	for seed := range int64(100) {
		value := randomValue[record](seed)
		data, err := json.Marshal(value)
		must(t, err)
		writes(t, value, string(data))
		read, err := JSON[record]().Decode(data)
		must(t, err)
		equal(t, read, value)
	}
}

func TestARandomNumberIsRefusedExactlyIfItChanges(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	for range 500 {
		number := fmt.Sprintf("%d.%d%s", random.Int63()>>random.Intn(63), random.Intn(20),
			[]string{"", "0", "e-9", "E+12"}[random.Intn(4)])
		exact, _ := new(big.Rat).SetString(number)
		written := string(rewritten(reflect.TypeFor[float64](), []byte(number)))
		// Before an exponent, Java prints a float with up to 18 digits.
		float, _ := exact.Float64()
		digits := min(len(exactOf(number).digits), 18)
		printed, _ := new(big.Rat).SetString(big.NewFloat(float).Text('e', digits-1))
		isPrint := strings.ContainsAny(number, "eE") && printed.Cmp(exact) == 0
		if read, _ := new(big.Rat).SetString(written); read.Cmp(exact) != 0 && !isPrint {
			written = ""
		}
		reads[any](t, number, written)
	}
}
