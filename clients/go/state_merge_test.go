package seriatim_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	mathrand "math/rand"
	"net/netip"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/quick"
	"time"

	"seriatim.invalid/seriatim"
	"seriatim.invalid/seriatim/seriatimadmin"
	"seriatim.invalid/seriatim/seriatimtest"
)

// node is a real node, as one subtest uses it. Each state has a subscription of its own.
type node struct {
	*testing.T
	client *seriatim.Client
}

func TestStatesOnARealNode(t *testing.T) {
	if os.Getenv("SERIATIM_BIN") == "" {
		t.Setenv("SERIATIM_BIN", "../../packages/cli/bin/seriatim.js")
	}
	client := seriatimtest.Start(t).Client
	for name, test := range map[string]func(node){
		"unknown fields stay while their object is there":   unknownFieldsStay,
		"records in a list keep their unknown fields":       recordsInLists,
		"replace and clear keep nothing":                    replaceAndClear,
		"a type with its own methods keeps unknown fields":  ownMethods,
		"a step keeps the form of a stored value":           storedForms,
		"a step fails if its state would lose something":    lossesFail,
		"an older type loses nothing of a random state":     randomStates,
		"a codec of the program keeps unknown fields":       ownCodecs,
		"a generated default is stored as the step saw it":  generatedDefaults,
		"each step of a chain gets the merged state":        chainOfSteps,
		"a correction keeps unknown fields, or is a repair": corrections,
	} {
		t.Run(name, func(t *testing.T) { test(node{t, client}) })
	}
}

func (n node) must(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

// same compares two JSON texts exactly, but for the order of fields and white space.
func (n node) same(got, want string) {
	n.Helper()
	parse := func(text string) (value any) {
		decoder := json.NewDecoder(strings.NewReader(text))
		decoder.UseNumber()
		if decoder.Decode(&value) != nil {
			return []byte(text)
		}
		return value
	}
	if !reflect.DeepEqual(parse(got), parse(want)) {
		n.Errorf("got %s, want %s", got, want)
	}
}

type stateStep[S any] = seriatim.Step[string, S, string]

// group has a stored state, and steps of the type S.
type group[S any] struct {
	node
	topic *seriatim.Topic[string]
	steps *seriatim.Steps[string, S, string]
}

func newGroup[S any](n node, codec seriatim.Codec[S], stored string) group[S] {
	n.Helper()
	topic := seriatim.NewTopic(n.client, "t", seriatim.Text())
	g := group[S]{n, topic, seriatim.NewSteps(topic, strings.ToLower(rand.Text()), codec, seriatim.Text())}
	n.must(topic.Create(n.Context(), seriatim.TopicConfig{}))
	n.must(g.steps.Create(n.Context(), seriatim.SubscriptionConfig{MaxDeliveries: 1}))
	_, err := topic.Send(n.Context(), g.name(), "open") // Only a group with a message has a state.
	n.must(err)
	g.store(stored)
	return g
}

func (g group[S]) name() string { return g.steps.Name() }

func (g group[S]) store(state string) {
	request := seriatimadmin.SetStateRequest{Topic: "t", Name: g.name(), Group: g.name(), State: []byte(state)}
	_, err := g.client.Admin().SetState(g.Context(), request)
	g.must(err)
}

func (g group[S]) stored() string {
	request := seriatimadmin.GetStateRequest{Topic: "t", Name: g.name(), Group: g.name()}
	response, err := g.client.Admin().GetState(g.Context(), request)
	g.must(err)
	return string(response.State)
}

// work runs a worker until the group's next step has ended. It gives the step's failure.
func (g group[S]) work(handle func(*stateStep[S])) (failure string) {
	g.Helper()
	worker := g.steps.Worker(seriatim.WorkerOptions{Concurrency: 8},
		func(_ context.Context, m *seriatim.Delivery[string], step *stateStep[S]) error {
			if m.Group == g.name() && m.Value == "go" {
				handle(step)
			}
			step.Reply("done")
			return nil
		})
	g.must(worker.Start(g.Context()))
	defer func() { g.must(worker.Shutdown(g.Context())) }()
	_, err := g.steps.Call(g.Context(), g.name(), "go")
	if blocked, ok := errors.AsType[*seriatim.ReplyError](err); ok && errors.Is(err, seriatim.ErrGroupBlocked) {
		return blocked.Reason()
	}
	g.must(err)
	return ""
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

func (g group[S]) gives(handle func(*stateStep[S]), want string) {
	g.Helper()
	if failure := g.work(handle); failure != "" {
		g.Fatal(failure)
	}
	g.same(g.stored(), want)
}

func keeps[S any](n node, stored string, change func(*S), want string) {
	n.Helper()
	newGroup(n, seriatim.JSON[S](), stored).gives(setting(change), want)
}

func fails[S any](n node, stored string, change func(*S), problem string) {
	n.Helper()
	g := newGroup(n, seriatim.JSON[S](), stored)
	if failure := g.work(setting(change)); !strings.Contains(failure, problem) {
		n.Errorf("got the failure %q, want %q in it", failure, problem)
	}
	n.same(g.stored(), stored)
}

type card struct {
	Limit int `json:"limit,omitempty"`
}

type line struct {
	ID    int    `json:"id,omitempty"`
	SKU   string `json:"sku"`
	Count int    `json:"count"`
}

type account struct {
	Cents int             `json:"cents,omitempty"`
	Main  *card           `json:"main,omitempty"`
	Spare card            `json:"spare,omitzero"`
	Cards map[string]card `json:"cards,omitempty"`
	Lines []line          `json:"lines,omitempty"`
	Next  *account        `json:"next,omitempty"`
}

func deposit(a *account) { a.Cents++ }

func unknownFieldsStay(n node) {
	keeps(n, ` { "id": 12345678901234567890.10, "c\u0065nts" : 1, "n":null } `, deposit,
		`{"cents":2,"id":12345678901234567890.10,"n":null}`)
	keeps(n, `{"cents":1,"main":{"x":1},"cards":{"a":{"limit":5,"x":2},"<":{"x":["}"]}},"lines":[{"x":3}]}`,
		func(a *account) { *a = account{Cards: map[string]card{"<": {1}, "c": {7}}} },
		`{"cards":{"<":{"limit":1,"x":["}"]},"c":{"limit":7}}}`)
	deep := strings.Repeat(`{"next":`, 40) + `{"x":1}` + strings.Repeat("}", 40)
	keeps[*account](n, deep, nil, deep)
	keeps(n, `{"x":1}`, func(a **account) { *a = nil }, `null`)
	keeps(n, `{"spare":{"x":1},"main":{"limit":0}}`, deposit, `{"cents":1,"spare":{"x":1},"main":{"limit":0}}`)
	keeps(n, `{"::A":{"x":1}}`, func(m *map[netip.Addr]*card) { (*m)[netip.IPv6Loopback()] = &card{1} },
		`{"::A":{"x":1},"::1":{"limit":1}}`)
	keeps(n, `{"a":1.0,"b":2.0}`, func(m *map[string]any) { delete(*m, "a") }, `{"b":2.0}`)

	type outer struct {
		card
		account
		Main  map[string]int `json:"main"`
		Local int            `json:"-"`
	}
	keeps(n, `{"limit":1,"cents":2,"main":{"a":3},"Local":4}`,
		func(o *outer) { *o = outer{card{}, account{}, map[string]int{}, 5} }, `{"main":{},"Local":4}`)
}

func recordsInLists(n node) {
	const a, b = `{"sku":"a","count":1,"gift":true}`, `{"sku":"b","count":1,"gift":false}`
	lines := func(texts ...string) string { return `{"lines":[` + strings.Join(texts, ",") + `]}` }
	keeps(n, lines(a, b), func(o *account) { o.Lines = append(o.Lines, line{SKU: "c"}) },
		lines(a, b, `{"sku":"c","count":0}`))
	keeps(n, lines(a, b), func(o *account) { o.Lines[1].Count++ }, lines(a, `{"sku":"b","count":2,"gift":false}`))
	keeps(n, lines(a, b), func(o *account) { o.Lines = o.Lines[1:] }, lines(b))
	keeps(n, lines(a, b), func(o *account) { slices.Reverse(o.Lines) }, lines(b, a))
	keeps(n, lines(`{"id":1,"sku":"a","count":1,"x":1}`, `{"id":2,"sku":"a","count":1,"x":2}`),
		func(o *account) { o.Lines = []line{{2, "c", 3}, {3, "a", 1}, {1, "d", 4}} },
		lines(`{"id":2,"sku":"c","count":3,"x":2}`, `{"id":3,"sku":"a","count":1}`, `{"id":1,"sku":"d","count":4,"x":1}`))
	fails(n, lines(a, `{"sku":"a","count":1,"gift":false}`), func(o *account) { o.Lines = o.Lines[1:] }, "lines[0].gift")
}

func replaceAndClear(n node) {
	g := newGroup(n, seriatim.JSON[card](), "")
	for want, handle := range map[string]func(*stateStep[card]){
		`{"x":1}`:           func(s *stateStep[card]) { s.State() },
		``:                  func(s *stateStep[card]) { s.SetState(card{1}); s.ClearState() },
		`{"limit":1}`:       func(s *stateStep[card]) { s.SetState(card{}); s.ReplaceState(card{1}) },
		`{"limit":2}`:       func(s *stateStep[card]) { s.ReplaceState(card{}); s.SetState(card{2}) },
		`{"limit":3}`:       func(s *stateStep[card]) { s.ClearState(); s.SetState(card{3}) },
		`{"limit":4,"x":1}`: func(s *stateStep[card]) { s.SetState(card{9}); s.SetState(card{4}) },
	} {
		g.store(`{"x":1}`)
		g.gives(handle, want)
	}
}

// wallet adds the euros of an older version to its cents.
type wallet struct {
	Cents int `json:"cents"`
}

func (w *wallet) UnmarshalJSON(data []byte) error {
	var stored struct{ Cents, Euros int }
	err := json.Unmarshal(data, &stored)
	w.Cents = stored.Cents + 100*stored.Euros
	return err
}

type selfWriting card

func (s selfWriting) MarshalJSON() ([]byte, error) {
	if s.Limit > 0 {
		return fmt.Appendf(nil, `{"limit":%d,"active":true}`, s.Limit), nil
	}
	return []byte(`{}`), nil
}

func ownMethods(n node) {
	keeps(n, `{"euros":5,"frozen":true}`, func(w *wallet) { w.Cents++ }, `{"cents":501,"frozen":true}`)
	keeps[[]wallet](n, `[{"euros":5,"x":1},{"cents":1,"x":2}]`, nil, `[{"cents":500,"x":1},{"cents":1,"x":2}]`)
	keeps(n, `{"limit":1,"active":true,"x":1}`, func(s *selfWriting) { s.Limit = 0 }, `{"x":1}`)
	keeps(n, `{"active":false}`, func(s *selfWriting) { s.Limit = 1 }, `{"limit":1,"active":true}`)
}

func storedForms(n node) {
	type loan struct {
		ID    int64 `json:"id,string"`
		Rates []json.Number
		Count int
		Term  time.Duration
	}
	keeps(n, `{"id":1,"Rates":["1.50"],"count":"1","Term":"PT1M"}`,
		func(l *loan) { *l = loan{2, []json.Number{"2.50", "3"}, 2, -2 * l.Term} },
		`{"id":2,"Rates":["2.50","3"],"count":"2","Term":"-PT120S"}`)
	const untouched = `{"id":"1","Rates":[1.0,"2"],"Count":null,"Term":"PT1M"}`
	keeps[loan](n, untouched, nil, untouched)
	keeps[struct{ At time.Time }](n, `{"At":null}`, nil, `{"At":null}`)
	keeps(n, `"1"`, func(count *int) { *count++ }, `"2"`)
}

func lossesFail(n node) {
	fails(n, `{"spare":{"limit":1,"x":1}}`, func(a *account) { a.Spare.Limit-- }, "the field spare has become zero")
	keeps(n, `{"spare":{"limit":1}}`, func(a *account) { a.Spare.Limit-- }, `{}`)
	keeps(n, `[{"spare":{"limit":1,"x":1}}]`, func(a *[]account) { *a = append(*a, account{}) },
		`[{"spare":{"limit":1,"x":1}},{}]`)
	fails[[]card](n, `[{"limit":1},{"LIMIT":2}]`, nil, "the field [].limit is stored under names")
	fails(n, `{}`, func(s *struct{ V fmt.Stringer }) { s.V = time.May }, "the field V is an interface")
	fails(n, `{}`, func(m *map[string]any) { (*m)["id"] = 1<<53 + 1 }, "the field * has a number")
	fails[struct{ V float64 }](n, `{"V":9007199254740993}`, nil, "the field V has a number")
}

func randomStates(n node) {
	type newerLine struct {
		SKU   string `json:"sku"`
		Count int    `json:"count"`
		Pair  [2]uint64
	}
	type newer struct {
		Notes map[string]float64
		Cents int `json:"cents"`
		Cards map[string]struct {
			Label string
			Limit int `json:"limit"`
		} `json:"cards"`
		Lines []newerLine `json:"lines"`
	}
	g := newGroup(n, seriatim.JSON[account](), "")
	for seed := range int64(20) {
		random, _ := quick.Value(reflect.TypeFor[newer](), mathrand.New(mathrand.NewSource(seed)))
		state := random.Interface().(newer)
		state.Cards["removed"] = state.Cards["none"]
		state.Cards["kept"] = state.Cards["none"]
		state.Lines = append(state.Lines, newerLine{"last", 1, [2]uint64{1, 2}})
		stored, err := json.Marshal(state)
		n.must(err)
		g.store(string(stored))
		state.Cents, state.Lines[0].Count = 1, 2
		delete(state.Cards, "removed")
		want, err := json.Marshal(state)
		n.must(err)
		g.gives(setting(func(a *account) {
			a.Cents, a.Lines[0].Count = 1, 2
			delete(a.Cards, "removed")
		}), string(want))
	}
}

// sealed writes other bytes each time, as a codec that encrypts does.
type sealed struct{}

type envelope struct {
	Key   int
	Nonce string
	Text  string
}

func (sealed) Encode(text string) ([]byte, error) {
	return json.Marshal(envelope{2, rand.Text(), text})
}

func (sealed) Decode(data []byte) (string, error) {
	var e envelope
	err := json.Unmarshal(data, &e)
	return strings.Repeat("old ", 2-e.Key) + e.Text, err
}

func ownCodecs(n node) {
	type wrapper struct{ seriatim.Codec[account] }
	newGroup(n, wrapper{seriatim.JSON[account]()}, `{"cents":1,"x":1}`).gives(setting(deposit), `{"cents":2,"x":1}`)
	newGroup(n, seriatim.Text(), `{"x":1}`).gives(setting(func(s *string) { *s = `{}` }), `{}`)

	g := newGroup(n, sealed{}, `{"Key":1,"Nonce":"n","Text":"a"}`)
	n.same(g.work(setting(func(s *string) { *s += "b" })), "")
	text, err := sealed{}.Decode([]byte(g.stored()))
	n.must(err)
	n.same(text, "old ab")
}

type session struct{ Token string }

func (s *session) UnmarshalJSON(data []byte) error {
	type plain session
	s.Token = rand.Text()
	return json.Unmarshal(data, (*plain)(s))
}

func generatedDefaults(n node) {
	g := newGroup(n, seriatim.JSON[session](), `{"x":1}`)
	var seen session
	n.same(g.work(func(s *stateStep[session]) { seen, _ = s.State() }), "")
	n.same(g.stored(), `{"Token":"`+seen.Token+`","x":1}`)
	newGroup(n, seriatim.JSON[wallet](), `{"euros":1}`).gives(func(s *stateStep[wallet]) { s.State() }, `{"euros":1}`)
}

func chainOfSteps(n node) {
	g := newGroup(n, seriatim.JSON[account](), `{"frozen":true}`)
	for range 49 {
		_, err := g.topic.Enqueue(n.Context(), g.name(), "go")
		n.must(err)
	}
	n.must(n.client.Flush(n.Context()))
	g.gives(setting(deposit), `{"cents":50,"frozen":true}`)
}

func corrections(n node) {
	g := newGroup(n, seriatim.JSON[account](), "")
	for stored, want := range map[string]string{
		`{"cents":1,"main":{"x":1},"frozen":true}`: `{"cents":2,"main":{"x":1},"frozen":true}`,
		`{"cents":"broken","frozen":true}`:         `{"cents":2,"main":{}}`,
		`{"x":`:                                    `{"cents":2,"main":{}}`,
		``:                                         `{"cents":2,"main":{}}`,
	} {
		g.store(stored)
		correction := seriatim.StateCorrection[account]{State: account{Cents: 2, Main: &card{}}}
		n.must(g.steps.CorrectState(n.Context(), g.name(), correction))
		n.same(g.stored(), want)
	}
}
