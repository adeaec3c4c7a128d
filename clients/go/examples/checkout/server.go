package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"seriatim.invalid/seriatim"
)

const bodyBytesMax, callTimeout = 4096, 10 * time.Second

// A visitor gets only our own texts, because that of an error can have another visitor's data.
const (
	notValid   = "The request is not valid."
	answerLost = "We have handled your request, but cannot show the answer."
)

//go:embed page.html
var page []byte

// Handler gives the shop's routes. They keep nothing in memory, so you can run several servers. A
// real shop takes the customer from the login.
func (s *Shop) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.Write(page)
	})
	mux.HandleFunc("POST /customers/{name}/orders", func(w http.ResponseWriter, r *http.Request) {
		s.call(w, r, "place")
	})
	mux.HandleFunc("POST /customers/{name}/payments", func(w http.ResponseWriter, r *http.Request) {
		s.call(w, r, "pay")
	})
	mux.HandleFunc("GET /customers/{name}/events", s.follow)
	mux.HandleFunc("DELETE /customers/{name}", s.delete)
	return mux
}

func (s *Shop) call(w http.ResponseWriter, r *http.Request, eventType string) {
	id := r.Header.Get("Idempotency-Key")
	if id == "" {
		explain(w, http.StatusBadRequest, "The header Idempotency-Key is missing.")
		return
	}
	var body Event
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, bodyBytesMax)).Decode(&body); err != nil {
		if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
			why := fmt.Sprintf("The body has more than %d bytes.", bodyBytesMax)
			explain(w, http.StatusRequestEntityTooLarge, why)
		} else {
			explain(w, http.StatusBadRequest, notValid)
		}
		return
	}
	if eventType == "place" && priceCents[body.Item] == 0 {
		explain(w, http.StatusBadRequest, notSold)
		return
	}
	event := Event{Type: eventType, Item: body.Item, Note: body.Note, Number: body.Number}
	ctx, cancel := context.WithTimeout(r.Context(), callTimeout)
	defer cancel()
	// A repeat with the same id stores nothing, and gets the first reply.
	reply, err := s.Checkout.Call(ctx, r.PathValue("name"), event, seriatim.WithID(id))
	switch {
	case err != nil:
		fail(w, err)
	case reply.OK:
		answer(w, http.StatusOK, reply)
	default:
		answer(w, http.StatusConflict, reply)
	}
}

func (s *Shop) delete(w http.ResponseWriter, r *http.Request) {
	audit := seriatim.Audit{Why: "the customer asked"}
	deletion, err := s.Customers.DeleteGroup(r.Context(), r.PathValue("name"), audit)
	if err != nil {
		fail(w, err)
		return
	}
	answer(w, http.StatusOK, map[string]bool{"existed": deletion.Existed})
}

func fail(w http.ResponseWriter, err error) {
	// The request is stored then, so its code says nothing against the request.
	if stored, ok := errors.AsType[*seriatim.ReplyError](err); ok {
		failStored(w, stored)
		return
	}
	switch {
	case errors.Is(err, seriatim.ErrIDReused):
		explain(w, http.StatusUnprocessableEntity,
			"We already have another request with this key, and did not take this one. "+
				"Please check your orders.")
	case errors.Is(err, seriatim.ErrInvalidMessage), errors.Is(err, seriatim.ErrInvalidArgument),
		errors.Is(err, seriatim.ErrInvalidGroup):
		explain(w, http.StatusBadRequest, notValid)
	default:
		slog.Error("a request has failed", "error", err)
		explain(w, http.StatusServiceUnavailable, "The shop is not available.")
	}
}

func failStored(w http.ResponseWriter, err *seriatim.ReplyError) {
	slog.Error("a request has no reply", "error", err)
	switch err.Err.Code {
	case seriatim.ErrDecode:
		explain(w, http.StatusInternalServerError, answerLost)
	case seriatim.ErrNoReply, seriatim.ErrUnknownSubscription, seriatim.ErrUnknownTopic:
		explain(w, http.StatusFailedDependency, whyNoReply(err.StepOutcome()))
	default:
		explain(w, http.StatusAccepted, "We have your request, but no answer yet.")
	}
}

func whyNoReply(outcome seriatim.StepOutcome) string {
	switch outcome {
	case seriatim.StepCommitted:
		return answerLost
	case seriatim.StepNotCommitted:
		return "We did not carry out your request."
	}
	return "Your request will get no answer. Please check your orders."
}

func explain(w http.ResponseWriter, status int, why string) {
	answer(w, status, map[string]string{"why": why})
}

func answer(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	json.NewEncoder(w).Encode(body)
}
