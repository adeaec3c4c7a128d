package seriatim

import (
	"context"
	"iter"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"seriatim.invalid/seriatim/seriatimadmin"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

func errorOfCall[T any](_ T, err error) error { return err }

func firstError[T any](items iter.Seq2[T, error]) error {
	for _, err := range items {
		return err
	}
	return nil
}

// These methods have no argument that can be wrong, or only one that a later call checks.
var takesNothingWrong = strings.Fields(`
	Client.Admin Client.Close Client.Flush Client.Shutdown Client.Topics
	Producer.Close Producer.Flush Producer.Shutdown Producer.HaltedGroups Producer.ResumeGroup
	Topic.Name Topic.MessageID Topic.HaltedGroups Topic.ResumeGroup
	Subscription.Name Steps.Name Steps.KeepUnknownFields
	Step.State Step.ClearState
`)

// The compiler refuses an unknown option. The fake node answers none of these calls as invalid.
func TestEachCallRefusesAnEmptyNameAndAnUnreadableValue(t *testing.T) {
	n := startNode(t)
	ctx, cancel := context.WithTimeout(t.Context(), hangTime)
	defer cancel()
	client := n.client()
	p, err := client.NewNamedProducer(ctx, "import", ProducerConfig{})
	must(t, err)
	alone := Independent() // So that no refusal halts a group of the named producer.
	topic, unnamed := NewTopic(client, "t", JSON[any]()), NewTopic(client, "", JSON[any]())
	bad := any(func() {}) // JSON can't encode it.
	one, soon, noUnit := []Message{{Group: "a"}}, Timer[any]{After: time.Hour}, Timer[any]{After: 30}
	steps, noSteps := NewSteps(topic, "s", JSON[any](), JSON[any]()), NewSteps(topic, "", JSON[any](), JSON[any]())
	plain, noPlain := topic.Subscription("s"), topic.Subscription("")

	type anyStep = Step[any, any, any]
	inStep := func(act func(*anyStep)) error {
		step := &anyStep{steps: steps}
		act(step)
		return step.end(ctx, &invocation{}, nil)
	}
	open := func(options ...ClientOption) error {
		return errorOfCall(Open(Config{Endpoints: []string{n.address}}, options...))
	}
	work := func(config WorkerConfig) error {
		return client.Work(ctx, config, func(context.Context, *Task) error { return nil })
	}
	send := func(options ...SendOption) error { return errorOfCall(topic.Send(ctx, "a", 1, options...)) }
	handle := func(context.Context, *Delivery[any]) error { return nil }
	handleMany := func(context.Context, []Delivery[any]) error { return nil }
	handleBatch := func(context.Context, *Batch[any]) error { return nil }
	handleStep := func(context.Context, *Delivery[any], *anyStep) error { return nil }
	handleSteps := func(context.Context, *Batch[any], *anyStep) error { return nil }
	_, _, noGroup := steps.State(ctx, "")

	calls := map[string][]error{
		"Open": {
			errorOfCall(Open(Config{Endpoints: []string{"localhost:71O1"}})),
			errorOfCall(Open(Config{Endpoints: []string{n.address}, Token: " "})),
			open(nil), open(WithTokenSource(nil)), open(WithTracer(nil)),
			open(WithTLSFiles(TLSFiles{}), WithTLSFiles(TLSFiles{})),
		},
		"Client.NewProducer": {
			errorOfCall(client.NewProducer(ctx, ProducerConfig{SendTimeout: 30})),
			errorOfCall(client.NewProducer(ctx, ProducerConfig{SendTimeout: -time.Second})),
			errorOfCall(client.NewProducer(ctx, ProducerConfig{BufferBytesMax: -1})),
		},
		"Client.NewNamedProducer": {
			errorOfCall(client.NewNamedProducer(ctx, "", ProducerConfig{})),
			errorOfCall(client.NewNamedProducer(ctx, "p", ProducerConfig{SendTimeout: 30})),
		},
		"Client.Work": {
			work(WorkerConfig{Topic: "t"}), work(WorkerConfig{Subscription: "s"}), client.Work(ctx, anyWorker, nil),
			work(WorkerConfig{Topic: "t", Subscription: "s", TaskTimeout: 30}),
			work(WorkerConfig{Topic: "t", Subscription: "s", Concurrency: 1025}),
		},

		"Producer.Send": {errorOfCall(p.Send("", one, alone)), errorOfCall(p.Send("t", one, alone, nil))},
		"Producer.Enqueue": {
			errorOfCall(p.Enqueue(ctx, "t", []Message{{}})), errorOfCall(p.Enqueue(ctx, "t", nil)),
		},
		"Producer.SendOrderedMessages": {
			errorOfCall(p.SendOrderedMessages(ctx, "t", []Message{{}})),
			errorOfCall(p.SendOrderedMessages(ctx, "t", one, alone, TimersOnly())),
		},
		"Producer.SendMessageGroupBatch": {
			errorOfCall(p.SendMessageGroupBatch(ctx, "t", "", []Message{{}})),
			errorOfCall(p.SendMessageGroupBatch(ctx, "t", "b", one, alone)),
		},
		"Producer.SendSingleOrderedMessage": {
			errorOfCall(p.SendSingleOrderedMessage(ctx, "t", "", nil, nil)),
			errorOfCall(p.SendSingleOrderedMessage(ctx, "t", "a", nil, nil, alone, WithID(""))),
		},
		"Producer.Progress": {errorOfCall(p.Progress(ctx, "")), errorOfCall(p.Progress(ctx, "t", ""))},

		"Topic.Send": {
			errorOfCall(unnamed.Send(ctx, "a", 1)), errorOfCall(topic.Send(ctx, "", 1)),
			errorOfCall(topic.Send(ctx, "a", bad)), send(WithHeaders(map[string]string{"": "x"})),
			send(WithID("")), send(WithID("a"), WithID("b")), send(ExpectSequence(1), ExpectSequence(2)),
			send(WithKey([]byte("a")), WithKey([]byte("b"))), send(WithTimerCancel("")),
			send(Ordered(), Independent()), send(Independent(), Ordered()),
		},
		"Topic.SendBatch": {
			errorOfCall(topic.SendBatch(ctx, "", []any{1})), errorOfCall(topic.SendBatch(ctx, "a", nil)),
		},
		"Topic.Enqueue": {errorOfCall(topic.Enqueue(ctx, "", 1)), errorOfCall(topic.Enqueue(ctx, "a", bad))},
		"Topic.EnqueueBatch": {
			errorOfCall(topic.EnqueueBatch(ctx, "", []any{1})),
			errorOfCall(topic.EnqueueBatch(ctx, "a", []any{bad})),
		},
		"Topic.Via":       {errorOfCall(topic.Via(nil).Send(ctx, "a", 1)), topic.Via(nil).Flush(ctx)},
		"Topic.Flush":     {unnamed.Flush(ctx)},
		"Topic.WithTimer": {send(topic.WithTimer("", soon)), send(topic.WithTimer("x", noUnit))},
		"Topic.Schedule": {
			topic.Schedule(ctx, "", "x", soon), topic.Schedule(ctx, "a", "", soon),
			topic.Schedule(ctx, "a", "x", Timer[any]{After: time.Hour, At: time.Now()}),
		},
		"Topic.CancelTimer": {
			errorOfCall(topic.CancelTimer(ctx, "", "x")), errorOfCall(topic.CancelTimer(ctx, "a", "")),
		},
		"Topic.Create": {unnamed.Create(ctx, TopicConfig{}), topic.Create(ctx, TopicConfig{Retention: 3600})},
		"Topic.Ensure": {
			errorOfCall(unnamed.Ensure(ctx, TopicConfig{})),
			errorOfCall(topic.Ensure(ctx, TopicConfig{Partitions: -1})),
		},
		"Topic.Describe":      {errorOfCall(unnamed.Describe(ctx))},
		"Topic.Delete":        {unnamed.Delete(ctx)},
		"Topic.Subscription":  {errorOfCall(unnamed.Subscription("s").Describe(ctx))},
		"Topic.Subscriptions": {errorOfCall(unnamed.Subscriptions(ctx))},
		"Topic.Groups":        {firstError(unnamed.Groups(ctx, "a"))},
		"Topic.DeleteGroup":   {errorOfCall(topic.DeleteGroup(ctx, "", Audit{}))},
		"Topic.Timers":        {errorOfCall(topic.Timers(ctx, ""))},
		"Topic.Emit": {
			inStep(func(s *anyStep) { unnamed.Emit(s, "a", 1) }), inStep(func(s *anyStep) { topic.Emit(s, "", 1) }),
			inStep(func(s *anyStep) { topic.Emit(s, "a", bad) }),
		},
		"Topic.EmitWith": {inStep(func(s *anyStep) {
			topic.EmitWith(s, "a", 1, EmitOptions{Headers: map[string]string{"": "x"}})
		})},

		"Subscription.Worker": {
			noPlain.Worker(WorkerOptions{}, handle).Run(ctx),
			plain.Worker(WorkerOptions{StopTimeout: 30}, handle).Run(ctx),
		},
		"Subscription.BatchWorker": {
			noPlain.BatchWorker(1, WorkerOptions{}, handleBatch).Run(ctx),
			plain.BatchWorker(0, WorkerOptions{}, handleBatch).Run(ctx),
		},
		"Subscription.RunBatch": {
			noPlain.RunBatch(ctx, 1, WorkerOptions{}, handleMany), plain.RunBatch(ctx, 1, WorkerOptions{}, nil),
			plain.RunBatch(ctx, 0, WorkerOptions{}, handleMany), plain.RunBatch(ctx, 10_001, WorkerOptions{}, handleMany),
		},
		"Subscription.MultiGroupWorker": {plain.MultiGroupWorker(-1, WorkerOptions{}, handleMany).Run(ctx)},
		"Subscription.Rewind":           {errorOfCall(plain.Rewind(ctx, "", 1, Audit{}))},
		"Subscription.Create":           {plain.Create(ctx, SubscriptionConfig{EmitsTo: []string{"t"}})},

		"Steps.Worker": {
			noSteps.Worker(WorkerOptions{}, handleStep).Run(ctx),
			steps.Worker(WorkerOptions{Concurrency: -1}, handleStep).Run(ctx),
		},
		"Steps.BatchWorker": {
			noSteps.BatchWorker(1, WorkerOptions{}, handleSteps).Run(ctx),
			steps.BatchWorker(1, WorkerOptions{}, nil).Run(ctx),
		},
		"Steps.Call":        {errorOfCall(noSteps.Call(ctx, "a", 1))},
		"Steps.EnqueueCall": {errorOfCall(noSteps.EnqueueCall(ctx, "a", 1))},
		"Steps.AwaitReply": {
			errorOfCall(noSteps.AwaitReply(ctx, SendResult{Group: "a"})),
			errorOfCall(steps.AwaitReply(ctx, SendResult{})),
		},
		"Steps.State":  {noGroup},
		"Steps.States": {firstError(noSteps.States(ctx, "a"))},
		"Steps.CorrectState": {
			steps.CorrectState(ctx, "", StateCorrection[any]{Clear: true}),
			steps.CorrectState(ctx, "a", StateCorrection[any]{State: 1, Clear: true}),
		},
		"Steps.Rewind": {errorOfCall(steps.Rewind(ctx, "", 1, RewindKeepState, Audit{}))},

		"Step.SetState":     {inStep(func(s *anyStep) { s.SetState(bad) })},
		"Step.ReplaceState": {inStep(func(s *anyStep) { s.ReplaceState(bad) })},
		"Step.Reply":        {inStep(func(s *anyStep) { s.Reply(bad) })},
		"Step.ReplyTo":      {inStep(func(s *anyStep) { s.ReplyTo(1, bad) })},
		"Step.CancelTimer":  {inStep(func(s *anyStep) { s.CancelTimer("") })},
		"Step.SetTimer": {
			inStep(func(s *anyStep) { s.SetTimer("", soon) }), inStep(func(s *anyStep) { s.SetTimer("x", noUnit) }),
		},
		"Step.SetSharedTimer": {
			inStep(func(s *anyStep) { s.SetSharedTimer("", soon) }),
			inStep(func(s *anyStep) { s.SetSharedTimer("x", noUnit) }),
		},
	}
	add := func(name string, errs ...error) { calls[name] = append(calls[name], errs...) }

	steps.replyWaits().checkedUntil = time.Now().Add(time.Hour)
	add("Steps.Call", errorOfCall(steps.Call(ctx, "", 1)), errorOfCall(steps.Call(ctx, "a", bad)))
	add("Steps.EnqueueCall", errorOfCall(steps.EnqueueCall(ctx, "a", 1, WithID(""))))
	for _, c := range []struct {
		topic   *Topic[any]
		options ReadOptions
	}{
		{unnamed, ReadOptions{Group: "a"}},
		{topic, ReadOptions{Group: ""}},
		{topic, ReadOptions{Group: "a", From: FromPosition("yesterday")}},
	} {
		add("Topic.Read", firstError(c.topic.Read(ctx, c.options)))
		add("Topic.Follow", firstError(c.topic.Follow(ctx, c.options)))
		add("Topic.ReadEvents", firstError(c.topic.ReadEvents(ctx, c.options)))
		add("Topic.FollowEvents", firstError(c.topic.FollowEvents(ctx, c.options)))
	}
	for kind, s := range map[string]*subscription[any]{
		"Subscription.": &plain.subscription, "Steps.": &steps.subscription,
	} {
		none, needless := &noPlain.subscription, Resolution[any]{Action: ResolveRetry, Replacement: 1}
		add(kind+"Create", none.Create(ctx, SubscriptionConfig{}), s.Create(ctx, SubscriptionConfig{Lease: 30}))
		add(kind+"CreateWith",
			s.CreateWith(ctx, SubscriptionConfig{}, nil), s.CreateWith(ctx, SubscriptionConfig{}, WithRetryFor(3)))
		add(kind+"Ensure", errorOfCall(none.Ensure(ctx, SubscriptionConfig{})),
			errorOfCall(s.Ensure(ctx, SubscriptionConfig{From: FromLast(-1)})))
		add(kind+"Cancel", errorOfCall(none.Cancel(ctx, "a", Cancellation{UpTo: 1})),
			errorOfCall(s.Cancel(ctx, "", Cancellation{UpTo: 1})), errorOfCall(s.Cancel(ctx, "a", Cancellation{})),
			errorOfCall(s.Cancel(ctx, "a", Cancellation{UpTo: 1, All: true})),
			errorOfCall(s.Cancel(ctx, "a", Cancellation{RouteEpoch: 1, All: true})))
		add(kind+"Describe", errorOfCall(none.Describe(ctx)))
		add(kind+"Delete", none.Delete(ctx))
		add(kind+"Explain", errorOfCall(s.Explain(ctx, "")))
		add(kind+"ParkedGroups", firstError(none.ParkedGroups(ctx)))
		add(kind+"WaitingGroups", firstError(none.WaitingGroups(ctx)))
		add(kind+"RetryingGroups", firstError(none.RetryingGroups(ctx)))
		add(kind+"Resolve", errorOfCall(none.Resolve(ctx, "a", Resolution[any]{})),
			errorOfCall(s.Resolve(ctx, "a", needless)))
		add(kind+"ResolveRetrying", errorOfCall(s.ResolveRetrying(ctx, "a", needless)))
	}

	for name, errs := range calls {
		for i, err := range errs {
			if e := asError(err); e == nil || e.Outcome != NotApplied || !strings.HasPrefix(string(e.Code), "INVALID_") {
				t.Errorf("case %d of %s gave %v", i, name, err)
			}
		}
	}
	for kind, handle := range map[string]any{
		"Client": client, "Producer": p, "Topic": topic, "Subscription": plain, "Steps": steps, "Step": &anyStep{},
	} {
		for method := range reflect.TypeOf(handle).Methods() {
			if name := kind + "." + method.Name; calls[name] == nil && !slices.Contains(takesNothingWrong, name) {
				t.Errorf("add %s to this test", name)
			}
		}
	}
}

// fillNames gives a request the names that it needs. It gives the names and durations that it has.
func fillNames(request reflect.Value) (fields map[string]reflect.Value) {
	fields = map[string]reflect.Value{}
	for field, value := range request.Fields() {
		switch {
		case value.Kind() == reflect.Pointer && strings.HasSuffix(field.Type.String(), "Request"):
			value.Set(reflect.New(field.Type.Elem()))
			return fillNames(value.Elem())
		case value.Kind() == reflect.String && slices.Contains([]string{"Topic", "Name", "Group", "Who"}, field.Name):
			value.SetString("x")
			fields[field.Name] = value
		case field.Type == reflect.TypeFor[time.Duration]():
			fields[field.Name] = value
		}
	}
	return fields
}

func TestEachAdminCallRefusesAnEmptyNameAndAMissingUnit(t *testing.T) {
	client := startNode(t).client()
	client.cancel() // A request that passes the checks gets ErrClosed.
	for method, call := range reflect.ValueOf(client.Admin()).Methods() {
		request := reflect.New(call.Type().In(1)).Elem()
		codeOf := func() (code Code) {
			results := call.Call([]reflect.Value{reflect.ValueOf(t.Context()), request})
			if len(results) == 2 {
				return asError(results[1].Interface().(error)).Code
			}
			for _, err := range results[0].Seq2() {
				code = asError(err.Interface().(error)).Code
			}
			return code
		}
		for name := range fillNames(request) {
			request.SetZero()
			value := fillNames(request)[name]
			equal(t, codeOf(), ErrClosed)
			if value.Kind() == reflect.String {
				value.SetZero()
			} else {
				value.SetInt(30)
			}
			isOptional := name == "Who" && method.Name != "ListAuditEvents" ||
				name == "Group" && method.Name == "ResolveGroup"
			if code := codeOf(); (code == ErrInvalidArgument) == isOptional {
				t.Errorf("%s with a bad %s gave %s", method.Name, name, code)
			}
		}
	}
}

func TestOnlyAFlagLetsAnAdminCallCoverAllGroups(t *testing.T) {
	n := startNode(t)
	admin := n.client().Admin()
	request := seriatimadmin.PauseSubscriptionRequest{Topic: "t", Name: "s", Group: "a", AllGroups: true}
	failsWith(t, errorOfCall(admin.PauseSubscription(t.Context(), request)), ErrInvalidArgument, NotApplied)
	request.Group = ""
	go admin.PauseSubscription(t.Context(), request)
	sent, _ := next[*pb.PauseSubscriptionRequest](n)
	equal(t, sent.Group, "")
}
