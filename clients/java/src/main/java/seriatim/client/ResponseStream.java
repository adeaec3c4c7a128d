package seriatim.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

/** One call whose answer is a stream. No method blocks. */
final class ResponseStream<R> {
  /** Its methods run one at a time, on the library's threads. */
  interface Observer<R> {
    /** The next response comes only after {@link ResponseStream#requestNext}. */
    void onResponse(R response);

    /** Comes once, also after a cancel. The error is null at a normal end. */
    void onEnd(SeriatimException error);
  }

  private final StreamLinks links;
  private final Observer<R> observer;
  private volatile StreamLink link;
  private ClientCall<?, R> call;
  private volatile boolean cancelled;

  ResponseStream(StreamLinks links, Observer<R> observer) {
    this.links = links;
    this.observer = observer;
  }

  <Q> void start(MethodDescriptor<Q, R> method, Q request) {
    Threads.POOL.execute(
        () -> {
          try {
            link = links.acquire();
            Channel channel = links.connections.forStream(link.link, Connections.attemptMs(1));
            begin(channel.newCall(method, CallOptions.DEFAULT), request);
          } catch (Throwable thrown) {
            end(SeriatimException.from(thrown));
          }
        });
  }

  synchronized void requestNext() {
    call.request(1);
  }

  synchronized void cancel() {
    cancelled = true;
    if (call != null) {
      call.cancel("the stream is closed", null);
    }
  }

  /** Leads later streams to another node, if this error in a response suggests that. */
  void leaveAfter(SeriatimException error) {
    link.leaveAfter(error);
  }

  private synchronized <Q> void begin(ClientCall<Q, R> newCall, Q request) {
    Checks.require(!cancelled, ErrorCode.CANCELLED, "the stream is closed");
    call = newCall;
    var listener =
        new ClientCall.Listener<R>() {
          @Override
          public void onMessage(R response) {
            observer.onResponse(response);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            end(status.isOk() ? null : WireErrors.ofCall(status.asRuntimeException(trailers)));
          }
        };
    newCall.start(listener, new Metadata());
    newCall.sendMessage(request);
    newCall.halfClose();
    newCall.request(1);
  }

  private void end(SeriatimException error) {
    if (link != null) {
      if (error != null && !cancelled) {
        links.connections.failed(link.link, error);
        link.leaveAfter(error);
      }
      link.release();
    }
    observer.onEnd(error);
  }
}
