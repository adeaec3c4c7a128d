package seriatim

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

type stateStep[S any] = Step[string, S, string]

func offlineSteps[S any]() (*Steps[string, S, string], logLines) {
	client, log := offlineClient()
	return NewSteps(NewTopic(client, "t", Text()), "s", JSON[S](), Text()), log
}

// afterStep gives the state that a handler stores.
func afterStep[S any](t *testing.T, steps *Steps[string, S, string], stored string, handle func(*stateStep[S])) string {
	t.Helper()
	in := &invocation{task: &pb.Task{State: []byte(stored)}}
	step, err := steps.newStep(in)
	must(t, err)
	handle(step)
	must(t, step.end(in, nil))
	return string(in.effects.State)
}

func setting[S any](change func(*S)) func(*stateStep[S]) {
	return func(step *stateStep[S]) {
		state, _ := step.State()
		if change != nil {
			change(&state)
		}
		step.SetState(state)
	}
}

func keeps[S any](t *testing.T, stored string, change func(*S), want string, warnings ...finding) {
	t.Helper()
	steps, log := offlineSteps[S]()
	equal(t, afterStep(t, steps.KeepUnknownFields(), stored, setting(change)), want)
	equal(t, log.findings(t), warnings)
}

type card struct {
	Limit int `json:"limit,omitempty"`
}

type account struct {
	Cents int             `json:"cents,omitempty"`
	Main  *card           `json:"main,omitempty"`
	Spare card            `json:"spare,omitzero"`
	Cards map[string]card `json:"cards,omitempty"`
	Old   []card          `json:"old,omitempty"`
	Next  *account        `json:"next,omitempty"`
}

func TestUnknownFieldsReturnExactlyWhileTheirObjectIsThere(t *testing.T) {
	keeps(t, ` { "id": 12345678901234567890.10, "c\u0065nts" : 1, "n":null } `, func(a *account) { a.Cents++ },
		`{"cents":2,"id": 12345678901234567890.10,"n":null}`)
	keeps(t, `{"cents":1,"main":{"x":1},"cards":{"a":{"x":2},"<":{"x":["}"]}},"old":[{"x":3}]}`,
		func(a *account) { *a = account{Cards: map[string]card{"<": {1}, "c": {}}} },
		`{"cards":{"\u003c":{"limit":1,"x":["}"]},"c":{}}}`)
	deep := strings.Repeat(`{"next":`, 40) + `{"x":1}` + strings.Repeat("}", 40)
	keeps[*account](t, deep, nil, deep)
	keeps(t, `{"x":1}`, func(a **account) { *a = nil }, `null`)
	keeps[map[netip.Addr]*card](t, `{"::A":{"x":1}}`, nil, `{"::a":{"x":1}}`)
	keeps(t, `{"a":1,"b":2}`, func(m *map[string]any) { delete(*m, "a") }, `{"b":2}`)
}

func TestEmbeddedFieldsAreDeclaredAndIgnoredOnesAreNot(t *testing.T) {
	type outer struct {
		card
		account
		Main  map[string]int `json:"main"`
		Local int            `json:"-"`
	}
	keeps(t, `{"limit":1,"cents":2,"main":{"a":3},"Local":4}`,
		func(o *outer) { *o = outer{card{}, account{}, map[string]int{}, 5} }, `{"main":{},"Local":4}`)
}

func TestWithoutTheOptionALostFieldWarnsOnce(t *testing.T) {
	steps, log := offlineSteps[account]()
	for _, key := range []string{"ann", "bob"} {
		stored := `{"cards":{"` + key + `":{"pin":1}}}`
		equal(t, afterStep(t, steps, stored, setting[account](nil)), `{"cards":{"`+key+`":{}}}`)
	}
	equal(t, log.findings(t), []finding{{warnUnknownField, "cards.*.pin"}})
}

func TestReplaceAndClearKeepNothingAndDoNotWarn(t *testing.T) {
	plain, log := offlineSteps[card]()
	for want, handle := range map[string]func(*stateStep[card]){
		``:            func(*stateStep[card]) {},
		`{"limit":1}`: func(s *stateStep[card]) { s.SetState(card{}); s.ReplaceState(card{1}) },
		`{"limit":2}`: func(s *stateStep[card]) { s.ReplaceState(card{}); s.SetState(card{2}) },
		`{"limit":3}`: func(s *stateStep[card]) { s.ClearState(); s.SetState(card{3}) },
	} {
		equal(t, afterStep(t, plain, `{"x":1}`, handle), want)
		equal(t, afterStep(t, plain.KeepUnknownFields(), `{"x":1}`, handle), want)
	}
	equal(t, log.findings(t), nil)
}

type selfReading card

func (s *selfReading) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, (*card)(s)) }

type selfWriting card

func (s selfWriting) MarshalJSON() ([]byte, error) {
	if s.Limit > 0 {
		return fmt.Appendf(nil, `{"limit":%d,"active":true}`, s.Limit), nil
	}
	return []byte(`{}`), nil
}

func TestWhatAStepCannotKeepWarns(t *testing.T) {
	keeps[account](t, `{"old":[{"x":1},{"x":2}]}`, nil, `{"old":[{},{}]}`, finding{warnUnknownInArray, "old[].x"})
	keeps[account](t, `{"spare":{"x":1}}`, nil, `{}`, finding{warnUnknownOmitted, "spare"})
	keeps[account](t, `{"CENTS":1}`, nil, `{"cents":1}`, finding{warnRenamed, "cents"})
	keeps[struct{ N int }](t, `{"N":null}`, nil, `{"N":0}`, finding{warnNull, "N"})
	keeps[[]json.Number](t, `["1.0"]`, nil, `[1.0]`, finding{warnRespelled, "[]"})
	keeps(t, ``, func(s *fmt.Stringer) { *s = time.May }, `5`, finding{warnInterface, ""})

	steps, log := offlineSteps[int]()
	NewSteps(steps.topic, "s", Text(), Text()).KeepUnknownFields()
	equal(t, log.findings(t), []finding{{warnOtherCodec, ""}})
}

func TestATypeWithItsOwnMethodsLosesNoFieldSilently(t *testing.T) {
	keeps[selfReading](t, `{"limit":0}`, nil, `{}`)
	keeps[selfReading](t, `{"x":1}`, nil, `{}`, finding{warnUnknownInCustom, ""})
	keeps(t, `{"limit":1,"active":true,"x":1}`, func(s *selfWriting) { s.Limit = 0 }, `{"x":1}`)
	keeps(t, `{"active":false}`, func(s *selfWriting) { s.Limit = 1 }, `{"limit":1,"active":true}`)
}

func TestAStepKeepsTheFormOfAStoredNumber(t *testing.T) {
	type loan struct {
		quotedID
		Rate  json.Number
		Count int
		Term  time.Duration
	}
	keeps(t, `{"id":1,"Rate":"1.50","Count":"1","Term":"PT1M"}`,
		func(l *loan) { *l = loan{quotedID{2}, "2.50", 2, -2 * l.Term} },
		`{"id":2,"Rate":"2.50","Count":"2","Term":"-PT120S"}`)
}

func TestAnOlderTypeLosesNothingOfARandomNewerState(t *testing.T) {
	type newerCard struct {
		Label validText
		Limit int `json:"limit"`
		Pair  [2]uint64
	}
	type newer struct {
		Notes map[validText]float64
		Cents int                     `json:"cents"`
		Main  *newerCard              `json:"main"`
		Cards map[validText]newerCard `json:"cards"`
	}
	steps, log := offlineSteps[account]()
	for seed := range int64(100) {
		state := randomValue[newer](seed)
		state.Cards["kept"], state.Cards["removed"] = newerCard{}, newerCard{}
		stored, err := json.MarshalIndent(state, "", "\t")
		must(t, err)
		written := afterStep(t, steps.KeepUnknownFields(), string(stored), setting(func(a *account) {
			a.Cents = 0
			delete(a.Cards, "removed")
		}))
		state.Cents = 0
		delete(state.Cards, "removed")
		var read newer
		must(t, json.Unmarshal([]byte(written), &read))
		equal(t, read, state)
	}
	equal(t, log.findings(t), nil)
}

func TestAnObjectThatChangesItsKindWarnsOfItsUnknownFields(t *testing.T) {
	type payment struct {
		Type string `json:"type"`
		Note string `json:"note,omitempty"`
	}
	toCash := func(m *map[string]payment) { (*m)["a"] = payment{Type: "cash"} }
	keeps(t, `{"a":{"type":"card"}}`, toCash, `{"a":{"type":"cash"}}`)
	keeps(t, `{"a":{"type":"c\u0061sh","note":"n","x":1}}`, toCash, `{"a":{"type":"cash","x":1}}`)
	keeps(t, `{"a":{"x":1,"type":"card"}}`, toCash, `{"a":{"type":"cash","x":1}}`, finding{warnInherited, "*"})
}

func TestAnObjectInAFieldNamedTypeIsNoKind(t *testing.T) {
	type product struct {
		Type card `json:"type"`
	}
	const stored = `{"type":{"limit":1,"x":1}}`
	keeps(t, stored, func(*product) {}, stored)
}

func TestAWrapperOfTheJSONCodecWarnsOfALostField(t *testing.T) {
	type wrapper struct{ Codec[card] }
	plain, log := offlineSteps[card]()
	steps := NewSteps(plain.topic, "s", wrapper{JSON[card]()}, Text())
	afterStep(t, steps, `{"limit":1}`, setting(func(c *card) { c.Limit = 0 }))
	afterStep(t, steps, `{"x":1}`, func(s *stateStep[card]) { s.ReplaceState(card{}) })
	equal(t, log.findings(t), nil)
	equal(t, afterStep(t, steps, `{"limit":1,"x":1}`, setting[card](nil)), `{"limit":1}`)
	equal(t, log.findings(t), []finding{{warnUnknownInCodec, "x"}})
}
