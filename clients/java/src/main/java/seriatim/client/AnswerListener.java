package seriatim.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

/** Reports each response on a channel, and each refusal by a node. */
final class AnswerListener implements ClientInterceptor {
  private final Runnable onAnswer;

  AnswerListener(Runnable onAnswer) {
    this.onAnswer = onAnswer;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(reporting(listener), headers);
      }
    };
  }

  private <R> ClientCall.Listener<R> reporting(ClientCall.Listener<R> listener) {
    return new SimpleForwardingClientCallListener<>(listener) {
      @Override
      public void onMessage(R message) {
        onAnswer.run();
        super.onMessage(message);
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        if (trailers.containsKey(Headers.CODE)) {
          onAnswer.run();
        }
        super.onClose(status, trailers);
      }
    };
  }
}
