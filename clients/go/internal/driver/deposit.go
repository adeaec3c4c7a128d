package main

import (
	"context"
	"encoding/json"
	"time"

	"seriatim.invalid/seriatim"
)

type deposit struct {
	Cents int64  `json:"cents"`
	By    string `json:"by"`
}

type olderAccount struct {
	Cents int64 `json:"cents"`
	Owner struct {
		Name string `json:"name"`
	} `json:"owner"`
	Cards map[string]*struct {
		Limit int64 `json:"limit"`
	} `json:"cards"`
}

type newerAccount struct {
	Cents int64 `json:"cents"`
	Owner struct {
		Name  string `json:"name"`
		Email string `json:"email"`
	} `json:"owner"`
	Cards map[string]*struct {
		Limit int64   `json:"limit"`
		Label *string `json:"label,omitempty"`
	} `json:"cards"`
	Frozen   bool        `json:"frozen"`
	Ledger   int64       `json:"ledger"`
	Rate     json.Number `json:"rate"`
	Opened   time.Time   `json:"opened"`
	Visitors []string    `json:"visitors"`
}

var depositors = map[string]valueCommand{
	"older": depositor(func(account *olderAccount, d deposit) {
		account.Cents += d.Cents
		account.Cards["main"].Limit++
		delete(account.Cards, d.By)
	}),
	"newer": depositor(func(account *newerAccount, d deposit) {
		account.Cents += d.Cents
		account.Cards["main"].Limit++
		delete(account.Cards, d.By)
		account.Visitors = append(account.Visitors, d.By)
	}),
}

// depositor gives the command that runs a worker for one message.
func depositor[S any](book func(*S, deposit)) valueCommand {
	return func(ctx context.Context, client *seriatim.Client, c command) (object, error) {
		topic := seriatim.NewTopic(client, c.Topic, seriatim.JSON[deposit]())
		steps := seriatim.NewSteps(topic, c.Subscription, seriatim.JSON[S](), seriatim.None())
		if c.KeepUnknownFields {
			steps = steps.KeepUnknownFields()
		}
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
