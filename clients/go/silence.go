package seriatim

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// An answer is late after these times. A node sends a heartbeat every second.
	callLate, heartbeatLate = 400 * time.Millisecond, 1100 * time.Millisecond

	// A check counts looks and not time, so a pause of this process counts only once.
	lookInterval = 100 * time.Millisecond
	pauseLooks   = 10 // A node may pause for this long.
	looksMax     = 30

	// After a slow check, the endpoint's next one waits longer. That spares a slow link.
	checkIntervalFactor, checkIntervalMax = 10, 3 * time.Second

	// A probe outlives its check: with TLS, a node distrusts an address that hangs up early.
	probeLife = 20 * time.Second

	verdictLife = 2 * time.Second
	// After seriesMax verdicts, each within this time of the last, checks stop for this time.
	// So wrong verdicts can't stop a transfer again and again.
	verdictInterval = 30 * time.Second
	seriesMax       = 3
)

// silenceMax is how long a stream waits for a sign of life if no other endpoint can be compared.
const silenceMax = 5 * time.Second

var (
	errSilent   = errors.New("the node is silent, and another one answers")
	errNoAnswer = errors.New("the node is silent")
)

func isSilence(err error) bool { return errors.Is(err, errSilent) || errors.Is(err, errNoAnswer) }

// expectation says from when on an answer is late.
type expectation struct{ lateAt atomic.Pointer[time.Time] }

func expectIn(wait time.Duration) *expectation {
	e := &expectation{}
	e.renew(wait)
	return e
}

// renew gives the present time, which saves its caller a look at the clock.
func (e *expectation) renew(wait time.Duration) time.Time {
	now := time.Now()
	e.lateAt.Store(new(now.Add(wait)))
	return now
}

func (e *expectation) isLate() bool { return time.Now().After(*e.lateAt.Load()) }

// silenceCheck tells a silent node from a slow answer. It sends a probe to the node and one to the
// next endpoint, and compares when they answer. Any other answer counts like that to a probe.
type silenceCheck struct {
	endpoints   []string
	probe       func(endpoint string) // Makes one call on a new connection, and waits for its end.
	mu          sync.Mutex
	answers     map[string]uint64
	nextCheck   map[string]time.Time
	silentUntil map[string]time.Time
	series      int
	seriesUntil time.Time
	restUntil   time.Time
}

func newSilenceCheck(endpoints []string, probe func(string)) *silenceCheck {
	s := &silenceCheck{
		probe:       probe,
		answers:     map[string]uint64{},
		nextCheck:   map[string]time.Time{},
		silentUntil: map[string]time.Time{},
	}
	for _, endpoint := range endpoints {
		if !slices.Contains(s.endpoints, endpoint) {
			s.endpoints = append(s.endpoints, endpoint)
		}
	}
	return s
}

// watch gives a context that ends with errSilent if the answer is late and the node is silent.
func (s *silenceCheck) watch(
	ctx context.Context, endpoint string, answer *expectation,
) (context.Context, func()) {
	if len(s.endpoints) < 2 || answer == nil {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	looks := time.AfterFunc(lookInterval, func() { // Most calls end before it needs a goroutine.
		for ctx.Err() == nil {
			if answer.isLate() && s.isSilent(endpoint) {
				cancel(errSilent)
			}
			sleep(ctx, lookInterval)
		}
	})
	return ctx, func() {
		looks.Stop()
		cancel(nil)
	}
}

// heard notes an answer on any call or stream. It ends a verdict.
func (s *silenceCheck) heard(endpoint string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answers[endpoint]++
	delete(s.silentUntil, endpoint)
}

func (s *silenceCheck) answersOf(endpoint string) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.answers[endpoint]
}

// isSilent gives the current verdict, and starts a check if one is due.
func (s *silenceCheck) isSilent(endpoint string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if now.After(s.nextCheck[endpoint]) && now.After(s.restUntil) {
		s.nextCheck[endpoint] = now.Add(looksMax*lookInterval + checkIntervalMax)
		go s.check(endpoint)
	}
	return now.Before(s.silentUntil[endpoint])
}

func (s *silenceCheck) check(endpoint string) {
	began, answers := time.Now(), s.answersOf(endpoint)
	silent := s.compare(endpoint, s.endpoints[(slices.Index(s.endpoints, endpoint)+1)%len(s.endpoints)])
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	s.nextCheck[endpoint] = now.Add(min(checkIntervalFactor*now.Sub(began), checkIntervalMax))
	if !silent || s.answers[endpoint] != answers {
		return
	}
	if now.After(s.seriesUntil) {
		s.series = 0
	}
	s.series++
	s.silentUntil[endpoint], s.seriesUntil = now.Add(verdictLife), now.Add(verdictInterval)
	if s.series >= seriesMax {
		s.restUntil = s.seriesUntil
	}
}

// compare is true if the suspect has not answered in twice the other's time, plus a pause. A
// refused connection is an answer: a node that stops in order still finishes its calls.
func (s *silenceCheck) compare(suspect, other string) bool {
	suspectAnswers, otherAnswers := s.answersOf(suspect), s.answersOf(other)
	var hasEnded atomic.Bool
	go func() {
		s.probe(suspect)
		hasEnded.Store(true)
	}()
	go s.probe(other)
	for looks, otherLooks := 1, 0; looks <= looksMax; looks++ {
		time.Sleep(lookInterval)
		if hasEnded.Load() || s.answersOf(suspect) != suspectAnswers {
			return false
		}
		if otherLooks == 0 && s.answersOf(other) != otherAnswers {
			otherLooks = looks
		}
		if otherLooks > 0 && looks >= 2*otherLooks+pauseLooks {
			return true
		}
	}
	return false
}
