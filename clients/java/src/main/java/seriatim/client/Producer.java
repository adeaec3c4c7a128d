package seriatim.client;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import seriatim.client.serde.Deserializer;

/**
 * Sends messages in batches, and stores each of them once. The order of the calls is the order in
 * each group. A producer is thread-safe.
 *
 * <p>A method throws if the producer itself refuses a send. The group is unchanged then, unless the
 * producer has a {@linkplain Builder#name name}. All later failures come through the future, and
 * make the sends behind them fail with {@link ErrorCode#EARLIER_FAILED}. An {@linkplain
 * SendRequest#independent independent} send is exempt from the order, and fails alone. So is each
 * call.
 *
 * <p>The futures of a group's ordered sends complete in order, on one thread for all groups. Use
 * the {@code Async} methods of the future for slow work. Cancelling a future, also with {@code
 * orTimeout}, does not take its send back, and lets later sends pass its failure.
 *
 * <p>A callback may send, flush, and wait for a later send.
 */
public final class Producer implements AutoCloseable {
  final SendQueues queues;
  private final SeriatimClient client;
  private final SendEncoder encoder;

  /** Null for a producer without a name. */
  private final NamedWriter writer;

  private final long sendTimeoutMs;

  private Producer(Builder settings, SendLimits limits) {
    client = settings.client;
    sendTimeoutMs = settings.sendTimeoutMs;
    encoder = new SendEncoder(limits);
    writer = settings.name == null ? null : new NamedWriter(settings.name);
    queues = new SendQueues(settings.bufferBytesMax, writer != null, limits);
    client.register(queues);
    new Sender(client.connections, queues, limits, writer)
        .start(() -> client.producers.remove(queues));
  }

  /**
   * Sends a request. While the buffer is full, this method blocks, at most for the send timeout.
   * The send has its place in the group from the start, so later calls can't overtake it. An
   * interrupt ends only the wait. If this send fails, the next {@link #flush} or {@link #close}
   * throws, also if you have seen its future.
   *
   * @throws SeriatimException with {@link ErrorCode#EARLIER_FAILED} if the group takes no sends;
   *     with {@link ErrorCode#CANCELLED} if the buffer is full and the thread is interrupted
   *     already; with {@link ErrorCode#BUFFER_FULL} if halted groups and sends that have timed out
   *     fill the buffer
   */
  public CompletableFuture<SendResult> send(SendRequest request) {
    var future = new CompletableFuture<SendResult>();
    queues.buffer.awaitSpace(
        submit(request, caller(Caller.Kind.WAITING, future, future::complete)));
    return future;
  }

  /**
   * Sends a request, and never waits for space in the buffer. Look at its future: a failure before
   * a flush or a close comes only there. A send above the default size limits blocks until the
   * producer knows the cluster's limits.
   *
   * <p>Use it if you expect a conflict or a reused id. These then don't count as lost sends.
   *
   * @throws SeriatimException with {@link ErrorCode#BUFFER_FULL} if the buffer is full
   */
  public CompletableFuture<SendResult> trySend(SendRequest request) {
    var future = new CompletableFuture<SendResult>();
    submit(request, caller(Caller.Kind.TRYING, future, future::complete));
    return future;
  }

  /** Makes a call whose timeout is the producer's send timeout. */
  public <R> R call(SendRequest request, String subscription, Deserializer<R> replies) {
    return call(request, subscription, replies, Duration.ofMillis(sendTimeoutMs));
  }

  /**
   * Does what {@link #callAsync} does, and waits for the reply. An interrupt ends only the wait.
   *
   * @throws CallException if the message is stored, but is refused or has no reply
   */
  public <R> R call(
      SendRequest request, String subscription, Deserializer<R> replies, Duration timeout) {
    String id = request.id().orElseGet(() -> UUID.randomUUID().toString());
    return await(callAsync(request.withId(id), subscription, replies, timeout), id);
  }

  /** Starts a call whose timeout is the producer's send timeout. */
  public <R> CompletableFuture<R> callAsync(
      SendRequest request, String subscription, Deserializer<R> replies) {
    return callAsync(request, subscription, replies, Duration.ofMillis(sendTimeoutMs));
  }

  /**
   * Sends one message, and gives the reply of the step that handles it. A repeat with the same id
   * gets the first reply. Without an id, the producer makes one up.
   *
   * <p>This method blocks as {@link #send(SendRequest)} does. The first call to a subscription also
   * blocks until a node confirms that it can reply, so that no message is stored in vain.
   *
   * <p>The future fails with a {@link CallException} if the message is stored, but the step has
   * refused it or given no reply. After another error with an unknown outcome, repeat the call with
   * its {@link SeriatimException#sendId}. The timeout covers the send: a call that has not left by
   * then is withdrawn. A call is {@linkplain SendRequest#independent independent}: it fails alone.
   * To keep it behind a send, wait for that send first.
   *
   * @throws SeriatimException with {@link ErrorCode#INVALID_ARGUMENT} on the thread of a step,
   *     because each attempt of the step would call again. Use {@code Task.emit} there.
   */
  public <R> CompletableFuture<R> callAsync(
      SendRequest request, String subscription, Deserializer<R> replies, Duration timeout) {
    Checks.requireArgument(request.messages().size() == 1, "a call has exactly one message");
    RunningStep.refuseCall();
    encoder.checkNames(request.topic(), request.group());
    String id = request.id().orElseGet(() -> UUID.randomUUID().toString());
    var wait = new ReplyWait<>(subscription, replies, Checks.millis(timeout), id);
    return client.telemetry.call(
        "call",
        request.topic(),
        subscription,
        () -> {
          try {
            client.replyWaits.requireAnswerable(request.topic(), subscription, wait.leftMs());
          } catch (SeriatimException refusal) {
            return CompletableFuture.<R>failedFuture(refusal);
          }
          Consumer<SendResult> onStored =
              result -> client.replyWaits.add(wait, result.callReceipt());
          var caller = new Caller(Caller.Kind.CALLING, wait.future, onStored, wait.deadlineMs);
          queues.buffer.awaitSpace(submit(request.withId(id).independent(), caller));
          return wait.future;
        });
  }

  /**
   * Waits again for the reply to a stored message, and sends nothing.
   *
   * @throws CallException if the message is refused, or still has no reply
   */
  public <R> R awaitReply(
      CallReceipt receipt, String subscription, Deserializer<R> replies, Duration timeout) {
    return await(awaitReplyAsync(receipt, subscription, replies, timeout), "");
  }

  /** Does what {@link #awaitReply} does, and never blocks. */
  public <R> CompletableFuture<R> awaitReplyAsync(
      CallReceipt receipt, String subscription, Deserializer<R> replies, Duration timeout) {
    var wait = new ReplyWait<>(subscription, replies, Checks.millis(timeout), "");
    return client.telemetry.call(
        "reply",
        receipt.topic(),
        subscription,
        () -> {
          client.replyWaits.requireSpace();
          client.replyWaits.add(wait, receipt);

          return wait.future;
        });
  }

  /**
   * Returns how many messages the producers of this name have stored in a group, so that a new
   * process knows where to continue. A send that only changes timers counts as one message, and a
   * duplicate as none. It first waits until no send of the group is under way, also none that has
   * timed out. A halted group then takes sends again.
   *
   * @throws SeriatimException with {@link ErrorCode#DEADLINE} after the request timeout
   * @throws IllegalStateException if the producer has no {@linkplain Builder#name name}
   */
  public long lastSequence(String topic, String group) {
    if (writer == null) {
      throw new IllegalStateException("only a producer with a name has a last sequence");
    }
    encoder.checkNames(topic, group);
    long timeoutMs = client.requestTimeoutMs;
    return queues.askWhenIdle(
        new GroupKey(topic, group),
        timeoutMs,
        () ->
            client.connections.call(
                true, timeoutMs, channel -> writer.lastSequence(channel, topic, group)));
  }

  /** Lets a group take sends again after a failure has halted it. */
  public void resumeGroup(String topic, String group) {
    encoder.checkNames(topic, group);
    queues.resume(new GroupKey(topic, group));
  }

  /**
   * Waits until all earlier sends are stored or have failed. Their timeouts limit the wait.
   *
   * <p>It reports an independent send only if this thread has made it with {@code send}. The close
   * reports that failure too.
   *
   * @throws LostSendsException if a pending send fails, or if a {@link #send(SendRequest)} has
   *     failed since the last flush
   */
  public void flush() {
    queues.flush();
  }

  /**
   * Refuses new sends, and waits for the pending ones, at most for their timeouts. An interrupt
   * does not end the wait.
   *
   * @throws LostSendsException as {@link #flush} does
   */
  @Override
  public void close() {
    queues.close();
    queues.drained.join();
    queues.lost().throwIfAny();
  }

  private Caller caller(
      Caller.Kind kind, CompletableFuture<?> future, Consumer<SendResult> onStored) {
    return new Caller(kind, future, onStored, Timing.nowMs() + sendTimeoutMs);
  }

  private static <R> R await(CompletableFuture<R> reply, String id) {
    try {
      return reply.get();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw WireErrors.interrupted(true).withSendId(id);
    } catch (ExecutionException failure) {
      throw SeriatimException.from(failure);
    }
  }

  private PendingSend submit(SendRequest request, Caller caller) {
    try {
      return enqueue(request, caller);
    } catch (SeriatimException refusal) {
      if (!request.isIndependent) {
        queues.refusedAtCall(new GroupKey(request.topic(), request.group()), refusal);
      }
      throw refusal;
    }
  }

  private PendingSend enqueue(SendRequest request, Caller caller) {
    if (client.telemetry == Telemetry.NONE || request.messages().isEmpty()) {
      return queues.add(encoder.encode(request, caller, null));
    }
    Telemetry.SendObservation observation = client.telemetry.startSend(request);
    try {
      return queues.add(encodeObserved(request, caller, observation));
    } catch (SeriatimException refusal) {
      observation.onFailed().accept(refusal);
      throw refusal;
    }
  }

  private PendingSend encodeObserved(
      SendRequest request, Caller caller, Telemetry.SendObservation observation) {
    try {
      return encoder.encode(request.withMessages(observation.messages()), caller, observation);
    } catch (SeriatimException refusal) {
      // The headers of a trace must not make a valid send too large.
      return encoder.encode(request, caller, observation);
    }
  }

  /** The settings of a producer. */
  public static final class Builder {
    private final SeriatimClient client;
    private long sendTimeoutMs = 30_000;
    private long bufferBytesMax = 64 << 20;
    private String name;

    Builder(SeriatimClient client) {
      this.client = client;
    }

    /**
     * Sets the time after which a send fails with {@link ErrorCode#DEADLINE}. The default is 30 s.
     */
    public Builder sendTimeout(Duration timeout) {
      sendTimeoutMs = Checks.millis(timeout);
      return this;
    }

    /**
     * Sets the memory for pending sends. The default is 64 MiB. Each message and each halted group
     * counts 256 more bytes.
     */
    public Builder bufferBytesMax(long bytes) {
      Checks.requireArgument(bytes > 0, "bufferBytesMax must be positive");
      bufferBytesMax = bytes;
      return this;
    }

    /**
     * Lets the producer continue where an earlier one of this name stopped; see {@link
     * Producer#lastSequence}. With its first use of a topic, it takes over: earlier producers then
     * get {@link ErrorCode#PRODUCER_FENCED}. Any failed or refused send halts its group, unless it
     * is independent. A cluster never forgets a name, so use few.
     */
    public Builder name(String value) {
      Checks.require(
          Checks.isName(value, 256),
          ErrorCode.INVALID_PRODUCER_NAME,
          "a producer's name is 1 to 256 bytes of UTF-8");
      name = value;
      return this;
    }

    /** Starts the producer. It needs no reachable node yet. */
    public Producer build() {
      return new Producer(this, new SendLimits(client.connections, client.requestTimeoutMs));
    }

    Producer buildConnected() {
      var limits = new SendLimits(client.connections, client.requestTimeoutMs);
      limits.await();
      return new Producer(this, limits);
    }
  }
}
