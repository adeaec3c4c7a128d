package seriatim

import "context"

// Tracer observes a client. The module seriatimotel has one for OpenTelemetry. Many goroutines call
// its methods at once. Each Start method gives a function, which the client calls at the end.
type Tracer interface {
	// StartSend may add headers to the messages. Their maps are copies, and are not nil. Its
	// end gets one receipt for each message.
	StartSend(ctx context.Context, topic string, messages []Message) (end func([]Receipt))

	// StartCall gives the context for the call's send. The operation is "call", or "reply" for a
	// wait without a send.
	StartCall(ctx context.Context, operation, topic, subscription string) (context.Context, func(error))

	// StartProcess gives the context for a handler. It must not change the task.
	StartProcess(ctx context.Context, topic, subscription string, task *Task) (context.Context, func(error))

	// Inject adds a handler's context to the headers of a step's emit or timer.
	Inject(ctx context.Context, headers map[string]string)
}
