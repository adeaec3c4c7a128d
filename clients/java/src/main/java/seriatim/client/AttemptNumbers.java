package seriatim.client;

import io.grpc.ClientCall;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BooleanSupplier;

/**
 * Numbers the calls of a client, and keeps those whose outcome it has never learned. The next call
 * of that method names them, and the cluster then refuses them if they arrive late.
 */
final class AttemptNumbers {
  /** A header names at most this many earlier attempts. The client forgets the oldest ones. */
  private static final int GIVEN_UP_MAX = 256;

  private final String client = UUID.randomUUID().toString();
  private final Map<String, List<Long>> givenUp = new HashMap<>();
  private long last;

  private record Numbered(String method, long number, List<Long> named) {}

  /** Adds the header to a call, and notes how the call ends. */
  <Q, R> ClientCall<Q, R> number(String method, ClientCall<Q, R> call, BooleanSupplier mayBeSent) {
    return new SimpleForwardingClientCall<>(call) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        Numbered attempt = begin(method);
        headers.put(Headers.ATTEMPT, header(attempt));
        super.start(noting(listener, attempt, mayBeSent), headers);
      }
    };
  }

  private <R> ClientCall.Listener<R> noting(
      ClientCall.Listener<R> listener, Numbered attempt, BooleanSupplier mayBeSent) {
    return new SimpleForwardingClientCallListener<>(listener) {
      @Override
      public void onClose(Status status, Metadata trailers) {
        boolean isRefused = "not-applied".equals(trailers.get(Headers.OUTCOME));
        if (status.isOk()) {
          succeed(attempt);
        } else if (!isRefused && mayBeSent.getAsBoolean()) {
          giveUp(attempt);
        }
        super.onClose(status, trailers);
      }
    };
  }

  private String header(Numbered attempt) {
    var header = new StringBuilder(client).append(' ').append(attempt.number());
    attempt.named().forEach(number -> header.append(' ').append(number));
    return header.toString();
  }

  private synchronized Numbered begin(String method) {
    List<Long> numbers = givenUp.computeIfAbsent(method, name -> new ArrayList<>());
    return new Numbered(method, ++last, List.copyOf(numbers));
  }

  private synchronized void giveUp(Numbered attempt) {
    List<Long> numbers = givenUp.get(attempt.method());
    numbers.add(attempt.number());
    if (numbers.size() > GIVEN_UP_MAX) {
      numbers.remove(0);
    }
  }

  private synchronized void succeed(Numbered attempt) {
    givenUp.get(attempt.method()).removeAll(attempt.named());
  }
}
