package seriatim

import (
	"cmp"
	"context"
	"iter"
	"math"
	"time"

	"seriatim.invalid/seriatim/seriatimadmin"
)

// The descriptions that topics and subscriptions give. Package seriatimadmin lists their fields.
type (
	// TopicInfo has a topic's settings.
	TopicInfo = seriatimadmin.TopicInfo
	// TopicDescription has a topic's settings and partitions.
	TopicDescription = seriatimadmin.DescribeTopicResponse
	// DeclarationReport says what Create or Ensure has created, changed and left as it was.
	DeclarationReport = seriatimadmin.DeclarationReport
	// GroupInfo says where a group is, and what its last sequence is.
	GroupInfo = seriatimadmin.Route
	// GroupDeletion says what the deletion of a group has found: Existed, and LastSequence.
	GroupDeletion = seriatimadmin.DeleteGroupResponse
	// TimerList has the earliest pending timers, and the number of all.
	TimerList = seriatimadmin.ListTimersResponse
	// SubscriptionInfo has a subscription's settings.
	SubscriptionInfo = seriatimadmin.SubscriptionInfo
	// SubscriptionDescription has a subscription's settings and lag.
	SubscriptionDescription = seriatimadmin.DescribeSubscriptionResponse
	// GroupExplanation says what a group waits for in a subscription, and what happens next.
	GroupExplanation = seriatimadmin.ExplainGroupResponse
	// ParkedGroup is a group that waits for an operator.
	ParkedGroup = seriatimadmin.ParkedGroup
	// WaitingGroup is a group that is parked, paused, postponed, blocked or retrying.
	WaitingGroup = seriatimadmin.WaitingGroup
	// GroupResolved counts the messages that a resolution has settled, and those that still wait.
	GroupResolved = seriatimadmin.ResolveGroupResponse
)

// pageSize is the longest page of a list that a node gives.
const pageSize = 1000

// TopicConfig has the settings of a topic. Zero means the default for a new topic, and any value
// for one that exists.
type TopicConfig struct {
	Partitions     int           // Up to 1,024. Default: 8.
	Replicas       int           // Default: 3, or the number of nodes if that is lower.
	Retention      time.Duration // Messages are removed after this time, at least 1 s. Default: never.
	RetentionBytes uint64        // Of each partition. Default: no limit.
	GroupsMax      uint64        // Groups that are awake. Default: 2,000,000.
	GroupTTL       time.Duration // An idle group leaves memory after this time. Default: 24 hours.
	IDWindow       time.Duration // How long ids and replies are remembered. Default: 10 minutes.
	AutoBalance    bool          // Busy groups move by themselves.

	// Report is optional. It gets what the call has done, and how an existing topic differs.
	Report *DeclarationReport
}

// Audit says who changes something, and why. The broker stores it with the action. Each text is
// optional, and has up to 256 bytes.
type Audit struct {
	Who, Why string
}

// Topics lists all topics.
func (c *Client) Topics(ctx context.Context) ([]TopicInfo, error) {
	response, err := c.admin.ListTopics(ctx, seriatimadmin.ListTopicsRequest{})
	if err != nil {
		return nil, err
	}
	return response.Topics, nil
}

// Create creates the topic, and leaves one that exists as it is. It fails with [ErrTopicExists] if
// that one puts data at risk, with a shorter Retention or IDWindow or lower RetentionBytes than you
// have given, or if it has other Replicas. The config's Report gets all other differences.
func (t *Topic[T]) Create(ctx context.Context, config TopicConfig) error {
	_, err := t.declare(ctx, config, false)
	return err
}

// Ensure creates the topic, or raises its settings to those that you have given. It lowers none,
// and reports what it has changed and what it has left.
func (t *Topic[T]) Ensure(ctx context.Context, config TopicConfig) (*DeclarationReport, error) {
	return t.declare(ctx, config, true)
}

func (t *Topic[T]) declare(ctx context.Context, config TopicConfig, ensure bool) (*DeclarationReport, error) {
	if config.Partitions < 0 || config.Replicas < 0 {
		return nil, refusal(ErrInvalidArgument, "Partitions or Replicas is negative")
	}
	topic := &seriatimadmin.CreateTopicRequest{
		Name:           t.name,
		Partitions:     toCount(config.Partitions),
		Replicas:       toCount(config.Replicas),
		Retention:      config.Retention,
		RetentionBytes: config.RetentionBytes,
		GroupsMax:      config.GroupsMax,
		GroupTTL:       config.GroupTTL,
		IDWindow:       config.IDWindow,
	}
	if config.AutoBalance {
		topic.AutoBalance = 1
	}
	request := seriatimadmin.DeclareTopicRequest{Topic: topic, Ensure: ensure}
	response, err := t.client.admin.DeclareTopic(ctx, request)
	if err != nil {
		return nil, err
	}
	return copyReport(response.Report, config.Report), nil
}

// copyReport gives the node's report, in the caller's variable if there is one.
func copyReport(report, into *DeclarationReport) *DeclarationReport {
	into = cmp.Or(into, &DeclarationReport{})
	*into = *cmp.Or(report, &DeclarationReport{})
	return into
}

// Describe gives the topic's settings and partitions.
func (t *Topic[T]) Describe(ctx context.Context) (*TopicDescription, error) {
	return t.client.admin.DescribeTopic(ctx, seriatimadmin.DescribeTopicRequest{Name: t.name})
}

// Delete deletes the topic with its messages and subscriptions.
func (t *Topic[T]) Delete(ctx context.Context) error {
	_, err := t.client.admin.DeleteTopic(ctx, seriatimadmin.DeleteTopicRequest{Name: t.name})
	return err
}

// Subscriptions lists the topic's subscriptions.
func (t *Topic[T]) Subscriptions(ctx context.Context) ([]SubscriptionInfo, error) {
	response, err := t.client.admin.ListSubscriptions(ctx,
		seriatimadmin.ListSubscriptionsRequest{Topic: t.name})
	if err != nil {
		return nil, err
	}
	return response.Subscriptions, nil
}

// Groups lists the groups whose names begin with the prefix, in no particular order. The list ends
// after an error.
func (t *Topic[T]) Groups(ctx context.Context, prefix string) iter.Seq2[GroupInfo, error] {
	request := seriatimadmin.ListRoutesRequest{Topic: t.name, AnyPartition: true, Prefix: prefix}
	pages := t.client.admin.ListRoutes(ctx, request)
	return itemsOf(pages, func(page *seriatimadmin.ListRoutesResponse) []GroupInfo { return page.Routes })
}

// DeleteGroup makes the messages, states and timers of a group unreadable, in all subscriptions.
// After an error with the outcome [Unknown], call it again.
func (t *Topic[T]) DeleteGroup(ctx context.Context, group string, audit Audit) (*GroupDeletion, error) {
	return t.client.admin.DeleteGroup(ctx, seriatimadmin.DeleteGroupRequest{
		Topic: t.name, Group: group, Who: audit.Who, Why: audit.Why,
	})
}

// Timers gives up to 1,000 pending timers of a group. [Client.Admin] lists those of all groups.
func (t *Topic[T]) Timers(ctx context.Context, group string) (*TimerList, error) {
	request := seriatimadmin.ListTimersRequest{Topic: t.name, Group: group, Limit: pageSize}
	return t.client.admin.ListTimers(ctx, request)
}

// itemsOf gives the items of each page.
func itemsOf[Page, Item any](pages iter.Seq2[Page, error], items func(Page) []Item) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		for page, err := range pages {
			if err != nil {
				var none Item
				yield(none, err)
				return
			}
			for _, item := range items(page) {
				if !yield(item, nil) {
					return
				}
			}
		}
	}
}

// toCount turns a number that does not fit into one that every node refuses.
func toCount(n int) uint32 {
	if n < 0 || int64(n) > math.MaxUint32 {
		return math.MaxUint32
	}
	return uint32(n)
}
