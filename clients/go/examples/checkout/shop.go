package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"seriatim.invalid/seriatim"
)

// Each open order takes a timer and a part of the state, and both have limits.
const openOrdersMax, noteLengthMax = 20, 200

var priceCents = map[string]int{"coffee": 900, "mug": 1400, "grinder": 4900}

const notSold = "We do not sell this item."

// Event is a message of a customer's group. Its type says which fields it has.
type Event struct {
	Type string `json:"type"`

	Item   string `json:"item,omitzero"`   // "place", from the web server.
	Note   string `json:"note,omitzero"`   // "place".
	Number uint64 `json:"number,omitzero"` // "pay" from the web server, "expire" from the timer.

	// "update", from the step, for the page.
	Order      Order  `json:"order,omitzero"`
	Status     string `json:"status,omitzero"`
	SpentCents int    `json:"spentCents"`
}

// Validate is called by the JSON codec, so an invalid event is neither sent nor handled. It
// checks no price: a stored order must stay valid when its item leaves the list.
func (e Event) Validate() error {
	switch e.Type {
	case "place":
		if e.Item == "" || utf8.RuneCountInString(e.Note) > noteLengthMax {
			return fmt.Errorf("an order needs an item, and a note of up to %d characters", noteLengthMax)
		}
	case "pay", "expire":
		if e.Number == 0 {
			return errors.New("the order's number is missing")
		}
	case "update":
	default:
		return fmt.Errorf("unknown type %q", e.Type)
	}
	return nil
}

// Order is one order of a customer.
type Order struct {
	Number uint64 `json:"number"`
	Item   string `json:"item"`
	Note   string `json:"note"`
	Cents  int    `json:"cents"`
}

// Customer is the state of a group.
type Customer struct {
	Open       []Order `json:"open"`
	SpentCents int     `json:"spentCents"`
}

// Reply answers a request of the web server.
type Reply struct {
	OK     bool   `json:"ok"`
	Number uint64 `json:"number,omitzero"`
	Status string `json:"status,omitzero"`
	Why    string `json:"why,omitzero"`
}

type checkoutStep = seriatim.Step[Event, Customer, Reply]

// Shop has the shop's rules. Each customer is a group, so one customer's requests never race.
type Shop struct {
	Customers   *seriatim.Topic[Event]
	Checkout    *seriatim.Steps[Event, Customer, Reply]
	paymentTime time.Duration
}

// OpenShop creates the topic and the subscription unless they exist. An order waits for its payment
// for paymentTime.
func OpenShop(ctx context.Context, client *seriatim.Client, paymentTime time.Duration) (*Shop, error) {
	customers := seriatim.NewTopic(client, "customers", seriatim.JSON[Event]())
	if err := customers.Create(ctx, seriatim.TopicConfig{Retention: 30 * 24 * time.Hour}); err != nil {
		return nil, err
	}
	checkout := seriatim.NewSteps(customers, "checkout", seriatim.JSON[Customer](), seriatim.JSON[Reply]())
	config := seriatim.SubscriptionConfig{EmitsTo: []string{customers.Name()}}
	if err := checkout.Create(ctx, config); err != nil {
		return nil, err
	}
	return &Shop{Customers: customers, Checkout: checkout, paymentTime: paymentTime}, nil
}

// Worker gives the worker that applies the rules.
func (s *Shop) Worker() *seriatim.Worker {
	return s.Checkout.Worker(seriatim.WorkerOptions{Concurrency: 16, StopTimeout: 10 * time.Second}, s.handle)
}

// handle is one step. The broker commits its state, timer, update and reply together.
func (s *Shop) handle(_ context.Context, m *seriatim.Delivery[Event], step *checkoutStep) error {
	switch m.Value.Type { // The group's own updates come here too.
	case "place":
		s.place(m, step)
	case "pay", "expire":
		s.settle(m, step)
	}
	return nil
}

func (s *Shop) place(m *seriatim.Delivery[Event], step *checkoutStep) {
	customer, _ := step.State()
	if len(customer.Open) >= openOrdersMax {
		step.Reply(Reply{Why: fmt.Sprintf("You have %d open orders. Pay one first.", openOrdersMax)})
		return
	}
	if priceCents[m.Value.Item] == 0 {
		step.Reply(Reply{Why: notSold})
		return
	}
	order := Order{
		Number: m.Sequence, Item: m.Value.Item, Note: m.Value.Note, Cents: priceCents[m.Value.Item],
	}
	customer.Open = append(customer.Open, order)
	step.SetTimer(timerOf(order), seriatim.Timer[Event]{
		After: s.paymentTime,
		Value: Event{Type: "expire", Number: order.Number},
	})
	s.update(step, m.Group, customer, order, "placed")
	step.Reply(Reply{OK: true, Number: order.Number, Status: "placed"})
}

func (s *Shop) settle(m *seriatim.Delivery[Event], step *checkoutStep) {
	customer, _ := step.State()
	at := slices.IndexFunc(customer.Open, func(order Order) bool { return order.Number == m.Value.Number })
	if at < 0 {
		step.Reply(Reply{Why: fmt.Sprintf("Order %d is not open.", m.Value.Number)})
		return
	}
	order := customer.Open[at]
	customer.Open = slices.Delete(customer.Open, at, at+1)
	if m.Value.Type == "expire" {
		s.update(step, m.Group, customer, order, "expired")
		return
	}
	customer.SpentCents += order.Cents
	step.CancelTimer(timerOf(order))
	s.update(step, m.Group, customer, order, "paid")
	step.Reply(Reply{OK: true, Number: order.Number, Status: "paid"})
}

// update saves the customer, and tells the page.
func (s *Shop) update(step *checkoutStep, group string, customer Customer, order Order, status string) {
	step.SetState(customer)
	s.Customers.Emit(step, group, Event{
		Type: "update", Order: order, Status: status, SpentCents: customer.SpentCents,
	})
}

func timerOf(order Order) string { return fmt.Sprintf("order-%d", order.Number) }
