package seriatim

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"math/big"
	"math/rand"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/quick"
	"time"
)

// offlineClient gives a client that can only log.
func offlineClient() (*Client, logLines) {
	log := make(logLines, 2*valueWarningsMax)
	return &Client{transport: &transport{log: slog.New(slog.NewJSONHandler(log, nil))}}, log
}

func (l logLines) findings(t *testing.T) (found []finding) {
	for len(l) > 0 {
		var line struct{ Msg, Path string }
		must(t, json.Unmarshal([]byte(<-l), &line))
		found = append(found, finding{valueWarning(strings.TrimPrefix(line.Msg, "seriatim: ")), line.Path})
	}
	return found
}

// reads checks what a T writes after it has read a message. An empty text stands for a refusal.
func reads[T any](t *testing.T, data, want string, warnings ...finding) {
	t.Helper()
	client, log := offlineClient()
	for range 2 {
		var written []byte
		if value, err := NewTopic(client, "t", JSON[T]()).codec.Decode([]byte(data)); err == nil {
			written, err = json.Marshal(&value)
			must(t, err)
		}
		equal(t, string(written), want)
	}
	equal(t, log.findings(t), warnings)
}

func writes[T any](t *testing.T, value T, want string, warnings ...finding) {
	t.Helper()
	client, log := offlineClient()
	data, err := NewTopic(client, "t", JSON[T]()).codec.Encode(value)
	must(t, err)
	equal(t, string(data), want)
	equal(t, log.findings(t), warnings)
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

func TestJSONWarnsOnceIfReadingChangesAValue(t *testing.T) {
	reads[any](t, `{"key":[9007199254740993]}`, `{"key":[9007199254740992]}`, finding{warnRounded, "*[]"})
	reads[struct{ V float32 }](t, `{"V":16777217}`, `{"V":16777216}`, finding{warnRounded, "V"})
	reads[float64](t, `"0.1234567890123456789"`, `0.12345678901234568`, finding{warnRounded, ""})
	reads[float64](t, `1e-400`, `0`, finding{warnRounded, ""})
	reads[[]float64](t, `[1.0E21,1e-07,0.30000000000000004]`, `[1e+21,1e-7,0.30000000000000004]`)
	reads[[1]int](t, `[1,2]`, `[1]`, finding{warnCut, ""})
	reads[string](t, `"\ud83d"`, "\"\ufffd\"", finding{warnUnicode, ""})
	reads[string](t, `"\ud83d\ude00\\ud83d"`, `"😀\\ud83d"`)
}

func TestJSONWarnsIfWritingLosesAPart(t *testing.T) {
	type guarded struct {
		sync.Mutex
		Cents  int
		frozen bool
	}
	type event struct {
		time.Time
		Name string
	}
	writes(t, &guarded{frozen: true}, `{"Cents":0}`, finding{warnSkippedField, "frozen"})
	writes(t, event{Name: "a"}, `"0001-01-01T00:00:00Z"`, finding{warnEmbeddedTime, ""})
	writes(t, map[int]big.Int{1: {}}, `{"1":{}}`, finding{warnPointerMethod, ""})
	writes(t, map[int]*big.Int{1: {}}, `{"1":0}`)
	writes(t, "\xff", `"\ufffd"`, finding{warnUnicode, ""})
	writes(t, "\ufffd", "\"\ufffd\"")
}

func TestAClientLimitsItsWarningsAboutValues(t *testing.T) {
	client, log := offlineClient()
	for i := range valueWarningsMax + 5 {
		valueLog{client: client}.warnOnce(finding{warnUnknownField, fmt.Sprint(i)})
	}
	equal(t, len(log), valueWarningsMax+1)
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
	client, log := offlineClient()
	codec := NewTopic(client, "t", JSON[record]()).codec
	for seed := range int64(100) {
		value := randomValue[record](seed)
		data, err := json.Marshal(value)
		must(t, err)
		writes(t, value, string(data))
		read, err := codec.Decode(data)
		must(t, err)
		equal(t, read, value)
	}
	equal(t, log.findings(t), nil)
}

func TestARandomNumberWarnsExactlyIfItChanges(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	for range 500 {
		number := fmt.Sprintf("%d.%d%s", random.Int63()>>random.Intn(63), random.Intn(20),
			[]string{"", "0", "e-9", "E+12"}[random.Intn(4)])
		exact, _ := new(big.Rat).SetString(number)
		written := string(rewritten(reflect.TypeFor[float64](), []byte(number)))
		var warnings []finding
		if read, _ := new(big.Rat).SetString(written); read.Cmp(exact) != 0 {
			warnings = []finding{{warnRounded, ""}}
		}
		reads[any](t, number, written, warnings...)
	}
}

func TestJSONWarnsIfOneFieldReadsTwoMembers(t *testing.T) {
	reads[[]card](t, `[{"LIMIT":1},{"limit":2}]`, `[{"limit":1},{"limit":2}]`)
	reads[struct{ Ab, AB int }](t, `{"AB":2,"Ab":1}`, `{"Ab":1,"AB":2}`)
	reads[card](t, `{"limit":1,"LIMIT":2}`, `{"limit":2}`, finding{warnSameField, "limit"})
}
