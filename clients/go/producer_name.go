package seriatim

import (
	"context"
	"slices"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// GroupProgress says how far a named producer has come in one group.
type GroupProgress struct {
	Group        string
	Partition    uint32
	LastSequence uint64 // The group's last sequence, whoever has sent that message.

	// Sent is the producer's last sequence: how many messages this name has stored. A timer change
	// without a message counts as one. A repeat under [WithID] does not count.
	Sent uint64
}

// Progress tells a named producer where to continue in each of the groups. It takes the name over,
// also without groups, so an earlier process can't change the answer.
//
// It first waits until the groups have no send that is pending or is still retried, and fails with
// [ErrDeadline] if that takes too long. After its answer, halted groups take sends again.
func (p *Producer) Progress(ctx context.Context, topic string, groups ...string) ([]GroupProgress, error) {
	if p.name == nil {
		return nil, refusal(ErrInvalidArgument, "only a producer from NewNamedProducer knows its progress")
	}
	if !validName(topic) || slices.ContainsFunc(groups, func(group string) bool { return !validName(group) }) {
		return nil, refusal(ErrInvalidArgument, "the topic and each group need 1 to 256 bytes of UTF-8")
	}
	halts, err := p.awaitEmptyQueues(ctx, topic, groups)
	if err != nil {
		return nil, err
	}
	if len(groups) == 0 {
		return nil, p.client.retry(ctx, repeatAlways, func(ctx context.Context, l *link) error {
			_, err := p.name.claim(ctx, pb.NewBrokerClient(l), topic)
			return err
		})
	}
	var progress []GroupProgress
	for page := range slices.Chunk(groups, openedGroupsMax) {
		reply, err := p.askProgress(ctx, topic, page)
		if err != nil {
			return nil, err
		}
		for i, group := range page {
			progress = append(progress, GroupProgress{
				Group:        group,
				Partition:    valueAt(reply.Partitions, i),
				Sent:         valueAt(reply.LastProducerSequences, i),
				LastSequence: valueAt(reply.LastGroupSequences, i),
			})
		}
	}
	p.endHalts(halts)
	return progress, nil
}

// awaitEmptyQueues also gives the reasons of those groups that are halted.
func (p *Producer) awaitEmptyQueues(
	ctx context.Context, topic string, groups []string,
) (map[groupKey]*Error, error) {
	ctx, cancel := withDefaultTimeout(ctx)
	defer cancel()
	halts := map[groupKey]*Error{}
	for _, name := range groups {
		key := groupKey{topic, name}
		emptied, halt := p.watchQueue(key)
		for emptied != nil {
			select {
			case <-emptied:
			case <-p.life.Done():
				return nil, errClosed
			case <-ctx.Done():
				return nil, contextError(ctx, NotApplied, "a send of a group might still be stored")
			}
			emptied, halt = p.watchQueue(key)
		}
		if halt != nil {
			halts[key] = halt
		}
	}
	return halts, nil
}

// watchQueue gives no channel if the group's queue is empty.
func (p *Producer) watchQueue(key groupKey) (emptied <-chan struct{}, halt *Error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if g := p.groups[key]; g == nil || len(g.queue) == 0 {
		return nil, p.halted[key]
	}
	if p.emptied == nil {
		p.emptied = make(chan struct{})
	}
	return p.emptied, nil
}

// endHalts leaves a group halted if it has a newer reason.
func (p *Producer) endHalts(halts map[groupKey]*Error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, reason := range halts {
		if p.halted[key] == reason {
			delete(p.halted, key)
		}
	}
	p.admitWaiting()
}

func (p *Producer) askProgress(
	ctx context.Context, topic string, groups []string,
) (*pb.OpenWriterResponse, error) {
	var reply *pb.OpenWriterResponse
	err := p.client.retry(ctx, repeatAlways, func(ctx context.Context, l *link) error {
		var err error
		_, reply, err = p.name.ask(ctx, pb.NewBrokerClient(l), topic, groups)
		if err == nil && len(reply.PartitionErrors) > 0 {
			return partitionError(reply.PartitionErrors[0])
		}
		return err
	})
	return reply, err
}

// producerName is the claim of one process to a name.
type producerName struct {
	name     string
	instance string // With it, a repeated opening gets the epoch of its first attempt.

	mu          contextLock // Guards the fields below.
	newestEpoch uint32
	identity    *identity       // Nil until the name is open.
	fenced      map[string]bool // The topics that refuse earlier processes.
}

// ask gives the producer's identity, and its sequences in the groups.
func (n *producerName) ask(
	ctx context.Context, broker pb.BrokerClient, topic string, groups []string,
) (*identity, *pb.OpenWriterResponse, error) {
	id, err := n.claim(ctx, broker, topic)
	if err != nil {
		return nil, nil, err
	}
	reply, err := broker.OpenWriter(ctx, n.question(id, topic, groups))
	return id, reply, err
}

// claim opens the name and fences the topic, unless that is done. A partition that can't be fenced
// now is fenced when the producer asks for its first group there.
func (n *producerName) claim(ctx context.Context, broker pb.BrokerClient, topic string) (*identity, error) {
	if !n.mu.lock(ctx) {
		return nil, refusal(ErrNotReady, "the producer's name is still being opened")
	}
	defer n.mu.unlock()
	for n.identity == nil {
		reply, err := broker.OpenWriter(ctx, &pb.OpenWriterRequest{
			Topic: topic, ProducerName: n.name, Instance: n.instance, PreviousEpoch: n.newestEpoch,
		})
		if err != nil {
			return nil, err
		}
		n.newestEpoch = reply.Epoch
		if reply.Opened {
			n.identity = &identity{id: reply.ProducerId, epoch: reply.Epoch}
			n.fenced[topic] = true
		}
	}
	if !n.fenced[topic] {
		if _, err := broker.OpenWriter(ctx, n.question(n.identity, topic, nil)); err != nil {
			return nil, err
		}
		n.fenced[topic] = true
	}
	return n.identity, nil
}

func (n *producerName) question(id *identity, topic string, groups []string) *pb.OpenWriterRequest {
	return &pb.OpenWriterRequest{
		Topic: topic, ProducerName: n.name, ProducerId: id.id, Epoch: id.epoch, Groups: groups,
	}
}
