package main

import (
	"context"
	"log"
	"time"

	"seriatim.invalid/seriatim"
	"seriatim.invalid/seriatim/seriatimadmin"
)

func (d *driver) read(ctx context.Context, c command) error {
	options := seriatim.ReadOptions{Group: c.Group, AllGroups: !c.HasGroup}
	switch {
	case c.From == "latest":
		options.From = seriatim.FromEnd()
	case c.FromMs != nil:
		options.From = seriatim.FromTime(time.UnixMilli(*c.FromMs))
	case c.After != nil:
		options.From = seriatim.FromAfter(seriatim.Position{RouteEpoch: c.After.RouteEpoch, Sequence: c.After.Sequence})
	case c.Last != nil:
		options.From = seriatim.FromLast(*c.Last)
	case c.Position != "":
		options.From = seriatim.FromPosition(c.Position)
	}
	if c.Resets {
		return d.readEvents(ctx, c, options)
	}
	read, count := d.topic(c).Read, 0
	if c.Follow != nil {
		read = d.topic(c).Follow
	}
	for m, err := range read(ctx, options) {
		if err != nil {
			return err
		}
		d.write(d.messageLine(c, m))
		if count++; c.Follow != nil && count == *c.Follow {
			break
		}
	}
	return nil
}

func (d *driver) readEvents(ctx context.Context, c command, options seriatim.ReadOptions) error {
	read, count := d.topic(c).ReadEvents, 0
	if c.Follow != nil {
		read = d.topic(c).FollowEvents
	}
	for event, err := range read(ctx, options) {
		switch {
		case err != nil:
			return err
		case event.Reset != "":
			d.write(object{"event": "reset", "id": c.ID, "reason": event.Reset})
		case event.Record != nil:
			line := d.messageLine(c, *event.Record)
			line["position"] = event.Position
			d.write(line)
			if count++; c.Follow != nil && count == *c.Follow {
				return nil
			}
		}
	}
	return nil
}

func (d *driver) messageLine(c command, m seriatim.Record[string]) object {
	return object{
		"event": "message", "id": c.ID, "group": m.Group, "value": m.Value,
		"sequence": m.Sequence, "routeEpoch": m.RouteEpoch, "messageId": d.topic(c).MessageID(m),
	}
}

func (d *driver) administer(ctx context.Context, c command) (object, error) {
	topic := d.topic(c)
	switch c.Op {
	case "createTopic":
		config := seriatim.TopicConfig{Partitions: c.Partitions, Retention: milliseconds(c.RetentionMs)}
		return nil, topic.Create(ctx, config)
	case "listTopics":
		topics, err := d.client.Topics(ctx)
		return names(topics, func(t seriatim.TopicInfo) string { return t.Name }), err
	case "describeTopic":
		description, err := topic.Describe(ctx)
		if err != nil {
			return nil, err
		}
		return object{"count": description.Topic.Partitions}, nil
	case "deleteTopic":
		return nil, topic.Delete(ctx)
	case "deleteGroup":
		_, err := topic.DeleteGroup(ctx, c.Group, seriatim.Audit{})
		return nil, err
	case "listSubscriptions":
		subscriptions, err := topic.Subscriptions(ctx)
		return names(subscriptions, func(s seriatim.SubscriptionInfo) string { return s.Name }), err
	case "alterSubscription":
		_, err := d.client.Admin().AlterSubscription(ctx, seriatimadmin.AlterSubscriptionRequest{
			Subscription: &seriatimadmin.CreateSubscriptionRequest{
				Topic: c.Topic, Name: c.Subscription, RetryFor: c.retryFor(),
			},
			Changed: []string{"retry_for_ms"},
		})
		return nil, err
	case "state":
		state, _, err := d.steps(c).State(ctx, c.Group)
		return object{"state": state}, err
	case "listStates":
		var states []object
		for one, err := range d.steps(c).States(ctx, c.Prefix) {
			if err != nil {
				return nil, err
			}
			states = append(states, object{"group": one.Group, "state": one.State})
		}
		return object{"states": states}, nil
	}
	return administerSubscription(ctx, c, topic.Subscription(c.Subscription))
}

func administerSubscription(
	ctx context.Context, c command, s *seriatim.Subscription[string],
) (object, error) {
	switch c.Op {
	case "createSubscription":
		return nil, s.CreateWith(ctx, seriatim.SubscriptionConfig{}, seriatim.WithRetryFor(c.retryFor()))
	case "describeSubscription":
		description, err := s.Describe(ctx)
		if err != nil {
			return nil, err
		}
		if limit := description.Subscription.RetryFor; limit != seriatim.Forever {
			return object{"retryFor": limit.Milliseconds()}, nil
		}
		return object{"retryFor": "forever"}, nil
	case "deleteSubscription":
		return nil, s.Delete(ctx)
	case "listParked":
		var groups []string
		for parked, err := range s.ParkedGroups(ctx) {
			if err != nil {
				return nil, err
			}
			groups = append(groups, parked.Group)
		}
		return object{"names": groups}, nil
	case "listWaiting":
		var groups []string
		for waiting, err := range s.WaitingGroups(ctx) {
			if err != nil {
				return nil, err
			}
			groups = append(groups, waiting.Group)
		}
		return object{"names": groups}, nil
	case "explain":
		explanation, err := s.Explain(ctx, c.Group)
		if err != nil {
			return nil, err
		}
		return object{"state": explanation.State.String(), "why": explanation.Why}, nil
	case "resolve":
		actions := map[string]seriatim.ResolveAction{
			"retry": seriatim.ResolveRetry, "skip": seriatim.ResolveSkip,
		}
		_, err := s.Resolve(ctx, c.Group, seriatim.Resolution[string]{Action: actions[c.Resolution]})
		return nil, err
	case "cancel":
		count, err := s.Cancel(ctx, c.Group, seriatim.Cancellation{UpTo: c.UpTo})
		return object{"count": count}, err
	case "rewind":
		count, err := s.Rewind(ctx, c.Group, c.Sequence, seriatim.Audit{})
		return object{"count": count}, err
	}
	log.Fatalf("unknown command %q", c.Op)
	return nil, nil
}

func names[T any](items []T, nameOf func(T) string) object {
	var list []string
	for _, item := range items {
		list = append(list, nameOf(item))
	}
	return object{"names": list}
}
