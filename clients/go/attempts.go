package seriatim

import (
	"crypto/rand"
	"slices"
	"strconv"
	"sync"
)

const (
	attemptHeader = "seriatim-attempt"
	// A header names at most this many earlier attempts. The client forgets the oldest ones.
	givenUpMax = 256
)

// attempts numbers the unary calls of a client, and keeps those whose outcome it has never learned.
// The next call of that method names them, and the cluster then refuses them if they arrive late.
type attempts struct {
	client string // A random token.

	mu      sync.Mutex // Guards the fields below.
	last    uint64
	givenUp map[string][]uint64 // By method.
}

type numberedAttempt struct {
	method  string
	number  uint64
	givenUp []uint64
}

func newAttempts() *attempts {
	return &attempts{client: rand.Text(), givenUp: map[string][]uint64{}}
}

func (a *attempts) begin(method string) numberedAttempt {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.last++
	return numberedAttempt{method: method, number: a.last, givenUp: slices.Clone(a.givenUp[method])}
}

func (a *attempts) header(attempt numberedAttempt) string {
	header := strconv.AppendUint([]byte(a.client+" "), attempt.number, 10)
	for _, number := range attempt.givenUp {
		header = strconv.AppendUint(append(header, ' '), number, 10)
	}
	return string(header)
}

func (a *attempts) giveUp(attempt numberedAttempt) {
	a.mu.Lock()
	defer a.mu.Unlock()
	all := append(a.givenUp[attempt.method], attempt.number)
	a.givenUp[attempt.method] = all[max(0, len(all)-givenUpMax):]
}

// succeed forgets the numbers that the attempt has named, since the cluster has taken them over.
func (a *attempts) succeed(attempt numberedAttempt) {
	a.mu.Lock()
	defer a.mu.Unlock()
	wasNamed := func(number uint64) bool { return slices.Contains(attempt.givenUp, number) }
	a.givenUp[attempt.method] = slices.DeleteFunc(a.givenUp[attempt.method], wasNamed)
}
