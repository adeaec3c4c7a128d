package main

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"seriatim.invalid/seriatim"
	"seriatim.invalid/seriatim/seriatimtest"
)

var mug = Event{Type: "place", Item: "mug"}

// testShop runs on a broker of its own. The test moves its clock, so no test waits.
type testShop struct {
	*Shop
	t      *testing.T
	broker *seriatimtest.Broker
}

func startShop(t *testing.T) testShop {
	t.Parallel()
	broker := seriatimtest.Start(t)
	shop, err := OpenShop(t.Context(), broker.Client, 15*time.Minute)
	must(t, err)
	broker.StartWorker(shop.Worker())
	return testShop{shop, t, broker}
}

func (s testShop) ask(id string, event Event) Reply {
	s.t.Helper()
	reply, err := s.Checkout.Call(s.t.Context(), "ann", event, seriatim.WithID(id))
	must(s.t, err)
	return reply
}

func (s testShop) state() (Customer, bool) {
	s.t.Helper()
	customer, ok, err := s.Checkout.State(s.t.Context(), "ann")
	must(s.t, err)
	return customer, ok
}

// statuses gives what the page would show.
func (s testShop) statuses() []string {
	s.t.Helper()
	s.broker.Drain()
	var seen []string
	for record, err := range s.Customers.Read(s.t.Context(), seriatim.ReadOptions{Group: "ann"}) {
		must(s.t, err)
		if record.Value.Type == "update" {
			seen = append(seen, record.Value.Status)
		}
	}
	return seen
}

func TestARepeatedPaymentIsBookedOnceAndGetsTheFirstReply(t *testing.T) {
	shop := startShop(t)
	shop.ask("key-1", mug)
	pay, paid := Event{Type: "pay", Number: 1}, Reply{OK: true, Number: 1, Status: "paid"}
	equal(t, shop.ask("key-2", pay), paid)
	shop.broker.Restart()
	equal(t, shop.ask("key-2", pay), paid)

	shop.broker.Advance(time.Hour)
	equal(t, shop.statuses(), []string{"placed", "paid"})
	customer, _ := shop.state()
	equal(t, customer, Customer{Open: []Order{}, SpentCents: 1400})
}

func TestAnOrderExpiresAfter15MinutesAndALatePaymentIsRefused(t *testing.T) {
	shop := startShop(t)
	shop.ask("key-1", mug)
	shop.broker.Advance(14 * time.Minute)
	equal(t, shop.statuses(), []string{"placed"})
	shop.broker.Advance(time.Minute)
	equal(t, shop.statuses(), []string{"placed", "expired"})

	equal(t, shop.ask("key-2", Event{Type: "pay", Number: 1}), Reply{Why: "Order 1 is not open."})
	customer, _ := shop.state()
	equal(t, customer, Customer{Open: []Order{}})
}

func TestACustomerCanHave20OpenOrders(t *testing.T) {
	shop := startShop(t)
	for count := range 21 {
		equal(t, shop.ask(fmt.Sprint("key-", count), mug).OK, count < 20)
	}
}

func TestADeletedCustomerHasNoMessagesNoStateAndNoTimer(t *testing.T) {
	shop := startShop(t)
	shop.ask("key-1", Event{Type: "place", Item: "mug", Note: "for Bob"})
	_, err := shop.Customers.DeleteGroup(t.Context(), "ann", seriatim.Audit{})
	must(t, err)

	shop.broker.Advance(time.Hour)
	for record, err := range shop.Customers.Read(t.Context(), seriatim.ReadOptions{AllGroups: true}) {
		t.Errorf("the topic still has %+v (%v)", record, err)
	}
	_, ok := shop.state()
	equal(t, ok, false)
}

func TestTheServerAnswersRequestsAndStreamsUpdates(t *testing.T) {
	server := httptest.NewServer(startShop(t).Handler())
	defer server.Close()
	request := func(method, path, key, body string) *http.Response {
		r, err := http.NewRequestWithContext(t.Context(), method, server.URL+path, strings.NewReader(body))
		must(t, err)
		r.Header.Set("Idempotency-Key", key)
		response, err := server.Client().Do(r)
		must(t, err)
		return response
	}
	order := func(key, body string) string {
		response := request("POST", "/customers/ann/orders", key, body)
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		must(t, err)
		return fmt.Sprintf("%d %.16s", response.StatusCode, text)
	}
	equal(t, order("k1", `{"item":"mug"}`), `200 {"ok":true,"numb`)
	equal(t, order("k1", `{"item":"coffee"}`), `422 {"why":"We alrea`)
	equal(t, order("k2", `{"item":"tea"}`), `400 {"why":"We do no`)
	equal(t, order("k2", `{"item":"mug","note":"`+strings.Repeat("x", 201)+`"}`), `400 {"why":"The requ`)
	equal(t, order("k2", `{"note":"`+strings.Repeat("x", bodyBytesMax)+`"}`), `413 {"why":"The body`)

	events := request("GET", "/customers/ann/events?lastEventId=junk", "", "")
	defer events.Body.Close()
	lines := bufio.NewScanner(events.Body)
	nextData := func() string {
		for lines.Scan() && !strings.HasPrefix(lines.Text(), "data:") {
		}
		return lines.Text()
	}
	equal(t, events.Header.Get("X-Accel-Buffering"), "no")
	equal(t, nextData(), `data: {"reason":"replaced"}`)
	equal(t, strings.Contains(nextData(), `"status":"placed"`), true)
	request("DELETE", "/customers/ann", "", "").Body.Close()
	equal(t, nextData(), `data: {"reason":"deleted"}`)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
}
