package main

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"seriatim.invalid/seriatim"
)

type deposit struct {
	Cents         int64  `json:"cents"`
	By            string `json:"by"`
	ReversesNotes bool   `json:"reversesNotes"`
}

type olderEntry struct {
	Count int64 `json:"count"`
}

type olderLine struct {
	ID string `json:"id"`
	olderEntry
}

type olderNote struct {
	Text string `json:"text"`
	olderEntry
}

type olderAccount struct {
	Cents int64 `json:"cents"`
	Owner struct {
		Name string `json:"name"`
	} `json:"owner"`
	Cards map[string]*olderEntry `json:"cards"`
	Lines []*olderLine           `json:"lines"`
	Notes []*olderNote           `json:"notes"`
}

type newerEntry struct {
	olderEntry
	Label *string `json:"label,omitempty"`
}

type newerLine struct {
	ID string `json:"id"`
	newerEntry
}

type newerNote struct {
	Text string `json:"text"`
	newerEntry
}

type newerAccount struct {
	Cents int64 `json:"cents"`
	Owner struct {
		Name  string `json:"name"`
		Email string `json:"email"`
	} `json:"owner"`
	Cards  map[string]*newerEntry `json:"cards"`
	Lines  []*newerLine           `json:"lines"`
	Notes  []*newerNote           `json:"notes"`
	Frozen bool                   `json:"frozen"`
	Ledger int64                  `json:"ledger"`
	Rate   json.Number            `json:"rate"`
	Opened time.Time              `json:"opened"`
}

func (e *olderEntry) increase()   { e.Count++ }
func (l *olderLine) name() string { return l.ID }
func (n *olderNote) name() string { return n.Text }
func (l *newerLine) name() string { return l.ID }
func (n *newerNote) name() string { return n.Text }

var depositors = map[string]valueCommand{
	"older": depositor(func(account *olderAccount, d deposit) {
		name, added := d.By+"+", olderEntry{d.Cents}
		account.Cents += d.Cents
		account.Cards["main"].increase()
		delete(account.Cards, d.By)
		account.Cards[name] = &added
		account.Lines = booked(account.Lines, d.By, &olderLine{name, added}, true)
		account.Notes = booked(account.Notes, d.By, &olderNote{name, added}, d.ReversesNotes)
	}),
	"newer": depositor(func(account *newerAccount, d deposit) {
		name, added := d.By+"+", newerEntry{olderEntry{d.Cents}, &d.By}
		account.Cents += d.Cents
		account.Cards["main"].increase()
		delete(account.Cards, d.By)
		account.Cards[name] = &added
		account.Lines = booked(account.Lines, d.By, &newerLine{name, added}, true)
		account.Notes = booked(account.Notes, d.By, &newerNote{name, added}, d.ReversesNotes)
	}),
}

type listEntry interface {
	name() string
	increase()
}

func booked[E listEntry](list []E, by string, added E, reverses bool) []E {
	list[slices.IndexFunc(list, func(e E) bool { return e.name() == "main" })].increase()
	list = append(slices.DeleteFunc(list, func(e E) bool { return e.name() == by }), added)
	if reverses {
		slices.Reverse(list)
	}
	return list
}

// depositor gives the command that runs a worker for one message.
func depositor[S any](book func(*S, deposit)) valueCommand {
	return func(ctx context.Context, client *seriatim.Client, c command) (object, error) {
		topic := seriatim.NewTopic(client, c.Topic, seriatim.JSON[deposit]())
		steps := seriatim.NewSteps(topic, c.Subscription, seriatim.JSON[S](), seriatim.None())
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		handle := func(_ context.Context, m *seriatim.Delivery[deposit], s *seriatim.Step[deposit, S, struct{}]) error {
			defer stop()
			account, _ := s.State()
			book(&account, m.Value)
			s.SetState(account)
			return nil
		}
		return object{}, steps.Worker(seriatim.WorkerOptions{}, handle).Run(ctx)
	}
}
