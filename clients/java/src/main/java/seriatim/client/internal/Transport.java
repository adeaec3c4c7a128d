package seriatim.client.internal;

import io.grpc.MethodDescriptor;
import java.util.stream.Stream;

/** Makes calls with a client's connections, credentials and fail-over. */
public interface Transport {
  /** Makes a call. After an unknown outcome, it retries only a call that is repeatable. */
  <Q, R> R call(MethodDescriptor<Q, R> method, Q request, boolean repeatable);

  /** Makes a call that changes nothing, and whose answer is a stream. */
  <Q, R> Stream<R> stream(MethodDescriptor<Q, R> method, Q request);

  /** Returns a transport for calls whose answer is not worth a long wait. */
  default Transport brief() {
    return this;
  }
}
