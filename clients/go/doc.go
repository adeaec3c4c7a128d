// Package seriatim is the client of Seriatim, a message broker with strict order in each group.
//
// [Open] gives a [Client], and [NewTopic] a [Topic] with values of your own type. With a topic you
// can do the following:
//
//   - Send messages and set timers: [Topic.Send], [Topic.Enqueue], [Topic.Schedule].
//   - Read the history, or follow new messages: [Topic.Read], [Topic.Follow].
//   - Handle each group's messages in order: [Topic.Subscription], [Subscription.Worker].
//   - Keep a state for each group, and answer calls: [NewSteps].
//
// Under the topics lies a layer that works with bytes: [Producer] and [Client.Work].
//
// Every error of a call is, or wraps, an [*Error]. Test its code with [errors.Is]. If a call's
// context has no deadline, the call takes at most about 30 s. Workers and reads can take longer.
//
// Package seriatimtest runs a broker for tests. The module seriatimotel adds OpenTelemetry.
package seriatim
