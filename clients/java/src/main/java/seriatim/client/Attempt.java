package seriatim.client;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.concurrent.TimeUnit;

/**
 * Gives the calls of one attempt their deadline and their numbers, and notices if one of them
 * reaches a connection.
 */
final class Attempt implements ClientInterceptor {
  private final Deadline deadline;
  private final AttemptNumbers numbers;
  private volatile boolean sent;

  Attempt(long timeoutMs, AttemptNumbers numbers) {
    this.numbers = numbers;
    deadline = Deadline.after(timeoutMs, TimeUnit.MILLISECONDS);
  }

  /** False means that no node can have got a request. */
  boolean mayBeSent() {
    return sent;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    var tracers =
        new ClientStreamTracer.Factory() {
          @Override
          public ClientStreamTracer newClientStreamTracer(
              ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
              @Override
              public void streamCreated(Attributes transport, Metadata sentHeaders) {
                sent = true;
              }
            };
          }
        };
    ClientCall<Q, R> call =
        next.newCall(method, options.withDeadline(deadline).withStreamTracerFactory(tracers));
    return numbers.number(method.getFullMethodName(), call, this::mayBeSent);
  }
}
