package seriatim

import (
	"context"
	"iter"
	"reflect"
	"slices"
	"time"

	"seriatim.invalid/seriatim/seriatimadmin"
)

// SubscriptionConfig has the settings of a subscription. Zero means the default for a new
// subscription, and any value for one that exists; but Create always compares From.
type SubscriptionConfig struct {
	// From is [FromStart], [FromEnd], [FromTime] or [FromOffset]. Default: the start.
	From StartPosition

	// MaxDeliveries is the number of failures after which a message is poison. Without it, a
	// message is retried for an hour; see [WithRetryFor].
	MaxDeliveries int

	// DeadLetterTopic gets the poison messages, and their groups go on. Without it, such a group is
	// parked until you resolve it.
	DeadLetterTopic string

	// Backoff is the pause after the first failure. It doubles up to BackoffMax.
	// Default: 1 s and 30 s.
	Backoff, BackoffMax time.Duration

	// Lease is how long a silent worker keeps its groups. Default: 30 s.
	Lease time.Duration

	// RetainUnread lets retention keep the messages that the subscription has not settled. A new
	// subscription does so anyway, unless it has [WithExpireAfter] or [WithRetainUnread].
	RetainUnread bool

	// EmitsTo is only for steps. It lists the topics to which handlers can emit.
	EmitsTo []string

	// TimersInOrder is only for steps. A handler then gets its timer before each message that was
	// stored after the due time, also in a backlog. A new subscription has that anyway; see
	// [WithTimersInOrder].
	TimersInOrder bool

	// Report is optional. It gets what the call has done, and how an existing subscription differs.
	Report *DeclarationReport
}

// SubscriptionOption is a further setting, for CreateWith and Ensure.
type SubscriptionOption func(*seriatimadmin.CreateSubscriptionRequest)

// Forever lets [WithRetryFor] retry without an end.
const Forever = seriatimadmin.Forever

// WithRetryFor retries a failing message for this long, or [Forever], before it is poison.
// MaxDeliveries then has no effect, and the pauses are spread at random. With 0, MaxDeliveries
// limits the failures.
func WithRetryFor(limit time.Duration) SubscriptionOption {
	return func(request *seriatimadmin.CreateSubscriptionRequest) { request.RetryFor = limit }
}

// WithExpireAfter lets retention remove unsettled messages that are older than age, which is at
// least a second. With 0, retention waits for ever. It is not for steps.
func WithExpireAfter(age time.Duration) SubscriptionOption {
	return func(request *seriatimadmin.CreateSubscriptionRequest) { request.ExpireAfter = age }
}

// WithRetainUnread can also turn the setting off, which the config's field can't. False is short
// for a [WithExpireAfter] that follows the topic's retention.
func WithRetainUnread(retain bool) SubscriptionOption {
	return func(request *seriatimadmin.CreateSubscriptionRequest) { request.RetainUnread = retain }
}

// WithTimersInOrder can also turn the setting off, which the config's field can't.
func WithTimersInOrder(inOrder bool) SubscriptionOption {
	return func(request *seriatimadmin.CreateSubscriptionRequest) { request.TimersInOrder = inOrder }
}

// namedZeros lists the settings that the options set to 0 or false. The request can't show these.
func namedZeros(options []SubscriptionOption) []string {
	probe := seriatimadmin.CreateSubscriptionRequest{
		RetainUnread: true, TimersInOrder: true, RetryFor: Forever, ExpireAfter: Forever,
	}
	for _, option := range options {
		option(&probe)
	}
	var names []string
	for name, isZero := range map[string]bool{
		"retain_unread":   !probe.RetainUnread,
		"timers_in_order": !probe.TimersInOrder,
		"retry_for_ms":    probe.RetryFor == 0,
		"expire_after_ms": probe.ExpireAfter == 0,
	} {
		if isZero {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Resolution says what to do with the first unsettled message of a group, its head.
type Resolution[T any] struct {
	Action      ResolveAction
	Replacement T // Only for ResolveReplace.

	// HeadSequence is the head that you have seen. If the group has another one, the call fails
	// with [ErrHeadChanged]. Only a retry, or a parked group, needs none.
	HeadSequence uint64

	// AnyWaiting also allows a group that is paused, postponed or blocked.
	AnyWaiting bool

	Audit Audit
}

// ResolveAction is the action of a [Resolution].
type ResolveAction = seriatimadmin.GroupResolution

// The actions of a resolution.
const (
	ResolveRetry   = seriatimadmin.GroupResolutionRetry   // Deliver the head again.
	ResolveSkip    = seriatimadmin.GroupResolutionSkip    // Continue after the head.
	ResolveReplace = seriatimadmin.GroupResolutionReplace // Deliver another value in its place.
	ResolveDiscard = seriatimadmin.GroupResolutionDiscard // Skip all stored messages of the group.
)

func (s *subscription[T]) admin() *seriatimadmin.Client { return s.topic.client.admin }

// Create creates the subscription, and leaves one that exists as it is, apart from adding to its
// EmitsTo. It fails with [ErrSubscriptionExists] if that one has another start, differs in having
// steps, or puts messages at risk that your settings protect. The config's Report gets all other
// differences.
func (s *subscription[T]) Create(ctx context.Context, config SubscriptionConfig) error {
	return s.CreateWith(ctx, config)
}

// CreateWith is like Create, and takes options such as [WithRetryFor].
func (s *subscription[T]) CreateWith(
	ctx context.Context, config SubscriptionConfig, options ...SubscriptionOption,
) error {
	_, err := s.declare(ctx, config, options, false)
	return err
}

// Ensure creates the subscription, or raises its settings to those that you have given. It lowers
// none, and reports what it has changed and what it has left. From is only for a new subscription.
func (s *subscription[T]) Ensure(
	ctx context.Context, config SubscriptionConfig, options ...SubscriptionOption,
) (*DeclarationReport, error) {
	return s.declare(ctx, config, options, true)
}

func (s *subscription[T]) declare(
	ctx context.Context, config SubscriptionConfig, options []SubscriptionOption, ensure bool,
) (*DeclarationReport, error) {
	if config.MaxDeliveries < 0 {
		return nil, refusal(ErrInvalidArgument, "MaxDeliveries is negative")
	}
	if !s.hasSteps && (len(config.EmitsTo) > 0 || config.TimersInOrder) {
		return nil, refusal(ErrInvalidArgument, "EmitsTo and TimersInOrder need a handle from NewSteps")
	}
	request := seriatimadmin.CreateSubscriptionRequest{
		Topic:           s.topic.name,
		Name:            s.name,
		MaxDeliveries:   toCount(config.MaxDeliveries),
		DeadLetterTopic: config.DeadLetterTopic,
		Lease:           config.Lease,
		RetainUnread:    config.RetainUnread,
		Backoff:         config.Backoff,
		BackoffMax:      config.BackoffMax,
		Steps:           s.hasSteps,
		EmitsTo:         config.EmitsTo,
		TimersInOrder:   config.TimersInOrder,
	}
	if config.DeadLetterTopic != "" {
		request.PoisonPolicy = seriatimadmin.PoisonPolicySkip
	}
	if err := config.From.applyToSubscription(&request); err != nil {
		return nil, err
	}
	for _, option := range options {
		if option == nil {
			return nil, refusal(ErrInvalidArgument, "an option of the subscription is nil")
		}
		option(&request)
	}
	response, err := s.admin().DeclareSubscription(ctx, seriatimadmin.DeclareSubscriptionRequest{
		Subscription: &request, Named: append(namedZeros(options), "steps"), Ensure: ensure,
	})
	if err != nil {
		return nil, err
	}
	report := copyReport(response.Report, config.Report)
	if report.RemovedMessages > 0 {
		s.topic.client.transport.log.Warn("seriatim: the new subscription misses messages that retention has removed",
			"topic", s.topic.name, "subscription", s.name, "upTo", report.RemovedMessages)
	}
	return report, nil
}

// Describe gives the subscription's settings, and the lag of each partition.
func (s *subscription[T]) Describe(ctx context.Context) (*SubscriptionDescription, error) {
	request := seriatimadmin.DescribeSubscriptionRequest{Topic: s.topic.name, Name: s.name}
	return s.admin().DescribeSubscription(ctx, request)
}

// Delete deletes the subscription with its progress and states. Its workers end with an error.
func (s *subscription[T]) Delete(ctx context.Context) error {
	request := seriatimadmin.DeleteSubscriptionRequest{Topic: s.topic.name, Name: s.name}
	_, err := s.admin().DeleteSubscription(ctx, request)
	return err
}

// Explain says what a group waits for, and what happens next.
func (s *subscription[T]) Explain(ctx context.Context, group string) (*GroupExplanation, error) {
	request := seriatimadmin.ExplainGroupRequest{Topic: s.topic.name, Name: s.name, Group: group}
	return s.admin().ExplainGroup(ctx, request)
}

// ParkedGroups lists the groups that wait for an operator, in no particular order. The list ends
// after an error.
func (s *subscription[T]) ParkedGroups(ctx context.Context) iter.Seq2[ParkedGroup, error] {
	request := seriatimadmin.ListParkedGroupsRequest{Topic: s.topic.name, Name: s.name}
	pages := s.admin().ListParkedGroups(ctx, request)
	return itemsOf(pages, func(page *seriatimadmin.ListParkedGroupsResponse) []ParkedGroup {
		return page.Groups
	})
}

// WaitingGroups lists the groups that are parked, paused, postponed, blocked or retrying, by name.
// Each has its Kind. The list ends after an error.
func (s *subscription[T]) WaitingGroups(ctx context.Context) iter.Seq2[WaitingGroup, error] {
	return s.waitingGroups(ctx, seriatimadmin.WaitKindUnspecified)
}

// RetryingGroups lists only those waiting groups whose head has failed and gets another attempt.
func (s *subscription[T]) RetryingGroups(ctx context.Context) iter.Seq2[WaitingGroup, error] {
	return s.waitingGroups(ctx, seriatimadmin.WaitKindRetrying)
}

func (s *subscription[T]) waitingGroups(
	ctx context.Context, kind seriatimadmin.WaitKind,
) iter.Seq2[WaitingGroup, error] {
	return func(yield func(WaitingGroup, error) bool) {
		request := seriatimadmin.ListWaitingGroupsRequest{
			Topic: s.topic.name, Name: s.name, Kind: kind, Limit: pageSize,
		}
		for {
			page, err := s.admin().ListWaitingGroups(ctx, request)
			if err != nil {
				yield(WaitingGroup{}, err)
				return
			}
			named := 0 // The groups with the empty name do not count for the size of a page.
			for _, group := range page.Groups {
				if !yield(group, nil) {
					return
				}
				if group.Group != "" {
					named++
					request.After = group.Group
				}
			}
			if named < pageSize {
				return
			}
		}
	}
}

// ResolveRetrying is another name for Resolve.
func (s *subscription[T]) ResolveRetrying(
	ctx context.Context, group string, how Resolution[T],
) (*GroupResolved, error) {
	return s.Resolve(ctx, group, how)
}

// Resolve lets a parked or retrying group go on. [ResolveRetry] ends the pause of a retrying group.
// The other actions need its HeadSequence, because such a group can go on by itself. The empty
// group stands for the messages without a group, as in the lists.
func (s *subscription[T]) Resolve(
	ctx context.Context, group string, how Resolution[T],
) (*GroupResolved, error) {
	if how.Action != ResolveReplace && !isZero(how.Replacement) {
		return nil, refusal(ErrInvalidArgument, "only ResolveReplace takes a Replacement")
	}
	request := seriatimadmin.ResolveGroupRequest{
		Topic:        s.topic.name,
		Name:         s.name,
		Group:        group,
		Resolution:   how.Action,
		HeadSequence: how.HeadSequence,
		AnyWaiting:   how.AnyWaiting,
		Who:          how.Audit.Who,
		Why:          how.Audit.Why,
	}
	if how.Action == ResolveReplace {
		value, err := encode(s.topic.codec, "replacement", how.Replacement)
		if err != nil {
			return nil, err
		}
		request.Replacement = &seriatimadmin.Message{Value: value}
	}
	return s.admin().ResolveGroup(ctx, request)
}

func isZero[T any](value T) bool { return reflect.ValueOf(&value).Elem().IsZero() }

// Rewind delivers a group's messages again from this sequence on, and gives their number.
func (s *Subscription[T]) Rewind(
	ctx context.Context, group string, sequence uint64, audit Audit,
) (uint64, error) {
	return s.rewind(ctx, group, sequence, seriatimadmin.StateChoiceUnspecified, audit)
}

func (s *subscription[T]) rewind(
	ctx context.Context, group string, sequence uint64, state StateChoice, audit Audit,
) (uint64, error) {
	response, err := s.admin().RewindGroup(ctx, seriatimadmin.RewindGroupRequest{
		Topic:    s.topic.name,
		Name:     s.name,
		Group:    group,
		Sequence: sequence,
		State:    state,
		Who:      audit.Who,
		Why:      audit.Why,
	})
	if err != nil {
		return 0, err
	}
	return response.RepeatedMessages, nil
}
