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
	Sent         uint64 // The producer's last sequence: how many messages this name has stored.
	LastSequence uint64 // The group's last sequence, whoever has sent that message.
}

// Progress tells a named producer where to continue in each of the groups. It first takes the name
// over, so an earlier process can't change the answer. It does not wait for this producer's own
// pending sends.
func (p *Producer) Progress(ctx context.Context, topic string, groups ...string) ([]GroupProgress, error) {
	if p.name == nil {
		return nil, refusal(ErrInvalidArgument, "only a producer from NewNamedProducer knows its progress")
	}
	var progress []GroupProgress
	for page := range slices.Chunk(groups, openedGroupsMax) {
		var reply *pb.OpenWriterResponse
		err := p.client.retry(ctx, true, func(ctx context.Context, l *link) error {
			var err error
			if _, reply, err = p.name.ask(ctx, pb.NewBrokerClient(l), topic, page); err != nil {
				return err
			}
			for _, failure := range partitionErrors(reply.PartitionErrors) {
				return failure
			}
			return nil
		})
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
	return progress, nil
}

// producerName is the claim of one process to a name.
type producerName struct {
	name     string
	instance string // With it, a repeated opening gets the epoch of its first attempt.

	turn        chan struct{} // Has an element while a goroutine uses the fields below.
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
	select {
	case n.turn <- struct{}{}:
		defer func() { <-n.turn }()
	case <-ctx.Done():
		return nil, refusal(ErrNotReady, "the producer's name is still being opened")
	}
	for n.identity == nil {
		reply, err := broker.OpenWriter(ctx, &pb.OpenWriterRequest{
			Topic: topic, ProducerName: n.name, Instance: n.instance, PreviousEpoch: n.newestEpoch,
		})
		if err != nil {
			return nil, err
		}
		n.newestEpoch = reply.Epoch
		if reply.Opened {
			n.identity = &identity{id: reply.ProducerId, epoch: reply.Epoch, featureLevel: reply.FeatureLevel}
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
