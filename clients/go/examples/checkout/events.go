package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"time"

	"seriatim.invalid/seriatim"
)

// A proxy closes a quiet stream, so the server writes a comment this often.
const commentInterval = 15 * time.Second

// follow passes on a customer's updates as server-sent events. When the stream breaks, the browser
// connects again, and names the last event that it has.
func (s *Shop) follow(w http.ResponseWriter, r *http.Request) {
	position := cmp.Or(r.Header.Get("Last-Event-ID"), r.URL.Query().Get("lastEventId"))
	blocks := make(chan string)
	go func() {
		defer close(blocks)
		s.readBlocks(r.Context(), r.PathValue("name"), position, blocks)
	}()
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store, no-transform")
	w.Header().Set("X-Accel-Buffering", "no") // Otherwise nginx holds the events back.

	// No empty line follows "retry" or a comment: some libraries fail on a block without data.
	for text, isOpen := "retry: 1000\n", true; isOpen; {
		io.WriteString(w, text)
		http.NewResponseController(w).Flush()
		select {
		case text, isOpen = <-blocks:
		case <-time.After(commentInterval):
			text = ":\n"
		}
	}
}

func (s *Shop) readBlocks(ctx context.Context, customer, position string, blocks chan<- string) {
	options := seriatim.ReadOptions{Group: customer, From: seriatim.FromPosition(position)}
	for event, err := range s.Customers.FollowEvents(ctx, options) {
		switch {
		case ctx.Err() != nil:
			return
		case position != "" && isBadPosition(err):
			blocks <- resetBlock("0:0", seriatim.ResetReplaced)
			s.readBlocks(ctx, customer, "", blocks)
		case err != nil:
			slog.Error("an event can't be read", "error", err)
		case event.Reset != "":
			blocks <- resetBlock(event.Position, event.Reset)
		case event.Record != nil && event.Record.Value.Type == "update":
			blocks <- block(event.Position, event.Record.Value)
		case event.Missed > 0:
			gap := map[string]uint64{"removedMessages": event.Missed}
			blocks <- "event: gap\n" + block(event.Position, gap)
		}
	}
}

func isBadPosition(err error) bool {
	return errors.Is(err, seriatim.ErrInvalidArgument) || errors.Is(err, seriatim.ErrOffsetOutOfRange)
}

func resetBlock(position string, reason seriatim.ResetReason) string {
	return "event: reset\n" + block(position, map[string]any{"reason": reason})
}

func block(position string, value any) string {
	data, _ := json.Marshal(value) // All our values have a form in JSON.
	return fmt.Sprintf("id: %s\ndata: %s\n\n", position, data)
}
