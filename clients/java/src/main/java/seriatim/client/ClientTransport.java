package seriatim.client;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import seriatim.client.internal.Transport;
import seriatim.proto.v1.MergedState;
import seriatim.proto.v1.StateMerge;

/** Carries the admin calls, and the merges of states. */
final class ClientTransport implements Transport {
  private final MergeCalls merges = new MergeCalls(this);
  private final StreamLinks links;
  private final long timeoutMs;

  ClientTransport(StreamLinks links, long timeoutMs) {
    this.links = links;
    this.timeoutMs = timeoutMs;
  }

  @Override
  public MergedState merge(StateMerge merge) {
    return merges.merge(merge);
  }

  @Override
  public <Q, R> R call(MethodDescriptor<Q, R> method, Q request, boolean repeatable) {
    return links.connections.call(
        repeatable,
        timeoutMs,
        channel -> ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, request));
  }

  @Override
  public <Q, R> Stream<R> stream(MethodDescriptor<Q, R> method, Q request) {
    var responses = new ResponseSpliterator<>(links, method, request, timeoutMs);
    return StreamSupport.stream(responses, false).onClose(responses::close);
  }
}
