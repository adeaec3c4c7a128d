package seriatim

import (
	"context"
	"slices"
	"time"
)

// waitingLine has the sends that wait for space in the buffer, in the order of their calls.
type waitingLine struct {
	sends  []*submission
	groups map[groupKey]int // How many of their messages each group has.
}

func (l *waitingLine) join(s *submission) {
	s.admitted = make(chan error, 1)
	l.sends = append(l.sends, s)
	for i := range s.details {
		l.groups[s.groupKey(i)]++
	}
}

// release ends the wait of a send. The caller removes it from l.sends.
func (l *waitingLine) release(s *submission, err error) {
	for i := range s.details {
		key := s.groupKey(i)
		l.groups[key]--
		if l.groups[key] == 0 {
			delete(l.groups, key)
		}
	}
	s.admitted <- err
}

// awaitSpace waits until the send is queued or refused.
func (p *Producer) awaitSpace(ctx context.Context, s *submission) error {
	var reason *Error
	select {
	case err := <-s.admitted:
		return err
	case <-ctx.Done():
		reason = contextError(ctx, NotApplied, "the context ended while the buffer was full")
	case <-time.After(p.config.SendTimeout):
		reason = p.bufferFull()
	}
	p.mu.Lock()
	if at := slices.Index(p.line.sends, s); at >= 0 {
		p.dismiss(at, reason)
		p.admitWaiting()
	}
	p.mu.Unlock()
	return <-s.admitted
}

// admitWaiting queues the first sends of the line, as far as the buffer has space.
func (p *Producer) admitWaiting() {
	for len(p.line.sends) > 0 {
		s := p.line.sends[0]
		switch err := p.reasonToRefuse(s); {
		case err != nil:
			p.dismiss(0, err)
		case p.hasSpace(s):
			p.accept(s)
			p.line.sends[0] = nil
			p.line.sends = p.line.sends[1:]
			p.line.release(s, nil)
		case p.bufferBytes == 0: // Halted groups fill the buffer, and they stay.
			p.dismiss(0, p.bufferFull())
		default:
			return
		}
	}
}

// dismiss fails one waiting send, and those behind it that would overtake it.
func (p *Producer) dismiss(at int, err *Error) {
	s := p.line.sends[at]
	p.line.sends = slices.Delete(p.line.sends, at, at+1)
	p.line.release(s, err)
	failed := map[groupKey]bool{}
	for i := range s.details {
		if key := s.groupKey(i); p.line.groups[key] > 0 {
			failed[key] = true
		}
	}
	if len(failed) > 0 && !s.independent {
		p.dismissFollowers(at, failed, err)
	}
}

// dismissFollowers fails the waiting sends from a place on that have a failed group. Their other
// groups then count as failed too.
func (p *Producer) dismissFollowers(from int, failed map[groupKey]bool, cause *Error) {
	kept := p.line.sends[:from]
	for _, s := range p.line.sends[from:] {
		follows := slices.ContainsFunc(s.details, func(d receiptDetail) bool {
			return failed[groupKey{s.topic, d.group}]
		})
		if !follows || s.independent {
			kept = append(kept, s)
			continue
		}
		failure := earlierFailed(cause)
		for i := range s.details {
			failed[s.groupKey(i)] = true
			failure.Halted = failure.Halted || p.halted[s.groupKey(i)] != nil
		}
		p.line.release(s, failure)
	}
	clear(p.line.sends[len(kept):])
	p.line.sends = kept
}

func (p *Producer) dismissAll(err *Error) {
	for _, s := range p.line.sends {
		p.line.release(s, err)
	}
	p.line.sends = nil
}
