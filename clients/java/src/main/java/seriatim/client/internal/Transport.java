package seriatim.client.internal;

import io.grpc.MethodDescriptor;
import java.util.stream.Stream;
import seriatim.proto.v1.MergedState;
import seriatim.proto.v1.StateMerge;

/** Makes calls with a client's connections, credentials and fail-over. */
public interface Transport {
  /** Makes a call. After an unknown outcome, it retries only a call that is repeatable. */
  <Q, R> R call(MethodDescriptor<Q, R> method, Q request, boolean repeatable);

  /** Makes a call that changes nothing, and whose answer is a stream. */
  <Q, R> Stream<R> stream(MethodDescriptor<Q, R> method, Q request);

  /** Runs one merge of MergeStates, in a call that it may share with others. */
  MergedState merge(StateMerge merge);
}
