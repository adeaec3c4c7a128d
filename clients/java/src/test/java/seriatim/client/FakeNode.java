package seriatim.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import seriatim.proto.v1.AlterTopicRequest;
import seriatim.proto.v1.AlterTopicResponse;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.DeclareTopicRequest;
import seriatim.proto.v1.DeclareTopicResponse;
import seriatim.proto.v1.DescribeClusterRequest;
import seriatim.proto.v1.DescribeClusterResponse;
import seriatim.proto.v1.DescribeTopicRequest;
import seriatim.proto.v1.DescribeTopicResponse;
import seriatim.proto.v1.FetchRequest;
import seriatim.proto.v1.FetchResponse;
import seriatim.proto.v1.GetCapabilitiesRequest;
import seriatim.proto.v1.GetCapabilitiesResponse;
import seriatim.proto.v1.InitProducerRequest;
import seriatim.proto.v1.InitProducerResponse;
import seriatim.proto.v1.ListRoutesRequest;
import seriatim.proto.v1.ListRoutesResponse;
import seriatim.proto.v1.ListTopicsRequest;
import seriatim.proto.v1.ListTopicsResponse;
import seriatim.proto.v1.OpenWriterRequest;
import seriatim.proto.v1.OpenWriterResponse;
import seriatim.proto.v1.OrderedProduceRequest;
import seriatim.proto.v1.OrderedProduceResponse;
import seriatim.proto.v1.PartitionError;
import seriatim.proto.v1.SubscriptionsGrpc;
import seriatim.proto.v1.TopicInfo;
import seriatim.proto.v1.WorkRequest;
import seriatim.proto.v1.WorkResponse;
import seriatim.proto.v1.WorkStatus;
import seriatim.proto.v1.WorkersGrpc;

/** A node on loopback. It hands produce requests, Work streams and other calls to the test. */
final class FakeNode extends BrokerGrpc.BrokerImplBase implements AutoCloseable {
  final Queue<Metadata> headers = new ConcurrentLinkedQueue<>();
  final BlockingQueue<Produce> produces = new LinkedBlockingQueue<>();
  final BlockingQueue<Call<?, ?>> calls = new LinkedBlockingQueue<>();
  volatile TopicInfo topic = TopicInfo.newBuilder().setName("t").build();
  volatile int featureLevel = Connections.FEATURE_LEVEL_MIN;
  final Queue<Integer> firstLevels = new ConcurrentLinkedQueue<>();
  volatile int messageBytesMax = 1_000;
  private final BlockingQueue<Work> streams = new LinkedBlockingQueue<>();
  private final AtomicLong producerIds = new AtomicLong();
  private final Server server;

  record Call<Q, R>(Q request, StreamObserver<R> answer) {
    void reply(R response) {
      FakeNode.reply(answer, response);
    }

    void refuse(String code) {
      answer.onError(refusal(code));
    }

    void loseAnswer() {
      answer.onError(Status.UNAVAILABLE.asException());
    }
  }

  record Produce(
      OrderedProduceRequest request,
      StreamObserver<OrderedProduceResponse> answer,
      Deadline deadline) {
    List<String> values() {
      return request.getMessagesList().stream().map(m -> m.getValue().toStringUtf8()).toList();
    }

    /** A retry differs from its first attempt only in the ages. */
    OrderedProduceRequest withoutAges() {
      return request.toBuilder().clearRunAgesMs().build();
    }

    void store() {
      reply(answer, receipts().build());
    }

    void store(UnaryOperator<OrderedProduceResponse.Builder> change) {
      reply(answer, change.apply(receipts()).build());
    }

    void conflict(long current) {
      reply(
          answer,
          receipts()
              .addPartitionErrors(
                  PartitionError.newBuilder()
                      .setCode("SEQUENCE_CONFLICT")
                      .setNotApplied(true)
                      .addMessageIndexes(0)
                      .setCurrentSequence(current))
              .build());
    }

    void loseLeader() {
      reply(
          answer,
          receipts()
              .addPartitionErrors(
                  PartitionError.newBuilder().setCode("NOT_COMMITTED").addMessageIndexes(0))
              .build());
    }

    void refuse(String code) {
      answer.onError(refusal(code));
    }

    void refuse(String code, Metadata.Key<String> trailer, String value) {
      StatusException refusal = refusal(code);
      refusal.getTrailers().put(trailer, value);
      answer.onError(refusal);
    }

    void loseAnswer() {
      answer.onError(Status.UNAVAILABLE.asException());
    }

    private OrderedProduceResponse.Builder receipts() {
      var response = OrderedProduceResponse.newBuilder();
      for (int i = 0; i < request.getMessagesCount(); i++) {
        response.addPartitions(0).addOffsets(i).addSequences(i + 1);
      }
      return response;
    }
  }

  record Work(BlockingQueue<WorkRequest> requests, StreamObserver<WorkResponse> responses)
      implements StreamObserver<WorkRequest> {
    WorkRequest next() throws InterruptedException {
      return take(requests);
    }

    void give(long id, String group, int messages) {
      give(id, group, messages, 0);
    }

    void give(long id, String group, int messages, int partition) {
      give(task(id, group, messages).setPartition(partition));
    }

    void give(seriatim.proto.v1.Task.Builder task) {
      responses.onNext(WorkResponse.newBuilder().addTasks(task).build());
    }

    /** When this returns, the worker has read all earlier responses, and has sent nothing else. */
    void heartbeat() throws InterruptedException {
      responses.onNext(WorkResponse.getDefaultInstance());
      assertEquals(WorkRequest.getDefaultInstance(), next());
    }

    /** Sends a heartbeat of today's nodes, and returns the worker's next request. */
    WorkRequest status(Integer... missingPartitions) throws InterruptedException {
      responses.onNext(
          WorkResponse.newBuilder()
              .setStatus(
                  WorkStatus.newBuilder().addAllMissingPartitions(List.of(missingPartitions)))
              .build());
      return next();
    }

    @Override
    public void onNext(WorkRequest request) {
      requests.add(request);
    }

    @Override
    public void onError(Throwable error) {}

    /** As a node does, it ends the stream after the last request. */
    @Override
    public void onCompleted() {
      try {
        responses.onCompleted();
      } catch (IllegalStateException alreadyEnded) {
        // The test has ended the stream.
      }
    }
  }

  FakeNode() throws IOException {
    var workers =
        new WorkersGrpc.WorkersImplBase() {
          @Override
          public StreamObserver<WorkRequest> work(StreamObserver<WorkResponse> responses) {
            var work = new Work(new LinkedBlockingQueue<>(), responses);
            streams.add(work);
            return work;
          }
        };
    var subscriptions = ServerServiceDefinition.builder(SubscriptionsGrpc.SERVICE_NAME);
    SubscriptionsGrpc.getServiceDescriptor()
        .getMethods()
        .forEach(method -> handToTest(subscriptions, method));
    var recorder =
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata sent, ServerCallHandler<Q, R> next) {
            headers.add(sent);
            return next.startCall(call, sent);
          }
        };
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(this)
            .addService(workers)
            .addService(subscriptions.build())
            .intercept(recorder)
            .build()
            .start();
  }

  String endpoint() {
    return "127.0.0.1:" + server.getPort();
  }

  Produce nextProduce() throws InterruptedException {
    return take(produces);
  }

  @SuppressWarnings("unchecked") // The cast of the request checks the type.
  <Q, R> Call<Q, R> next(MethodDescriptor<Q, R> method) throws InterruptedException {
    Call<?, ?> call = take(calls);
    assertEquals(method.getBareMethodName() + "Request", call.request().getClass().getSimpleName());
    return (Call<Q, R>) call;
  }

  Work nextStream() throws InterruptedException {
    Work work = take(streams);
    assertTrue(work.next().getOpen().getAnswersHeartbeats());
    return work;
  }

  /** Returns the values of a header in all calls that had it. */
  List<String> sent(Metadata.Key<String> header) {
    return headers.stream().map(sent -> sent.get(header)).filter(Objects::nonNull).toList();
  }

  @Override
  public void describeCluster(
      DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> to) {
    reply(to, DescribeClusterResponse.newBuilder().setClusterId("fake").build());
  }

  @Override
  public void getCapabilities(
      GetCapabilitiesRequest request, StreamObserver<GetCapabilitiesResponse> to) {
    reply(
        to,
        GetCapabilitiesResponse.newBuilder()
            .setMessageBytesMax(messageBytesMax)
            .setRequestBytesMax(4_000_000)
            .setRequestMessagesMax(1_000)
            .setGroupBytesMax(256)
            .setFeatureLevel(Objects.requireNonNullElse(firstLevels.poll(), featureLevel))
            .build());
  }

  @Override
  public void listTopics(ListTopicsRequest request, StreamObserver<ListTopicsResponse> to) {
    reply(to, ListTopicsResponse.newBuilder().addTopics(topic).build());
  }

  @Override
  public void initProducer(InitProducerRequest request, StreamObserver<InitProducerResponse> to) {
    reply(
        to,
        InitProducerResponse.newBuilder()
            .setProducerId(producerIds.incrementAndGet())
            .setEpoch(1)
            .build());
  }

  @Override
  public void orderedProduce(
      OrderedProduceRequest request, StreamObserver<OrderedProduceResponse> to) {
    produces.add(new Produce(request, to, Context.current().getDeadline()));
  }

  @Override
  public void openWriter(OpenWriterRequest request, StreamObserver<OpenWriterResponse> to) {
    calls.add(new Call<>(request, to));
  }

  @Override
  public void fetch(FetchRequest request, StreamObserver<FetchResponse> to) {
    calls.add(new Call<>(request, to));
  }

  @Override
  public void alterTopic(AlterTopicRequest request, StreamObserver<AlterTopicResponse> to) {
    calls.add(new Call<>(request, to));
  }

  @Override
  public void declareTopic(DeclareTopicRequest request, StreamObserver<DeclareTopicResponse> to) {
    calls.add(new Call<>(request, to));
  }

  @Override
  public void describeTopic(
      DescribeTopicRequest request, StreamObserver<DescribeTopicResponse> to) {
    reply(to, DescribeTopicResponse.newBuilder().setTopic(topic).build());
  }

  @Override
  public void listRoutes(ListRoutesRequest request, StreamObserver<ListRoutesResponse> to) {
    calls.add(new Call<>(request, to));
  }

  @Override
  public void close() {
    server.shutdownNow();
  }

  static seriatim.proto.v1.Task.Builder task(long id, String group, int messages) {
    var task = seriatim.proto.v1.Task.newBuilder().setId(id).setGroup(group).setAttempt(1);
    for (int sequence = 1; sequence <= messages; sequence++) {
      task.addMessages(Message.of("m" + sequence).toWire(group))
          .addSequences(sequence)
          .addOffsets(sequence)
          .addTimestampsMs(sequence);
    }
    return task;
  }

  static StatusException refusal(String code) {
    var trailers = new Metadata();
    trailers.put(Headers.CODE, code);
    trailers.put(Headers.OUTCOME, "not-applied");
    return Status.FAILED_PRECONDITION.asException(trailers);
  }

  /** Returns the code and the outcome of a future that fails. */
  static String failure(Future<?> future) {
    var error = (SeriatimException) assertThrows(ExecutionException.class, future::get).getCause();
    return error.code() + " " + error.outcome();
  }

  static <T> T take(BlockingQueue<T> queue) throws InterruptedException {
    return Objects.requireNonNull(queue.poll(30, TimeUnit.SECONDS), "nothing came");
  }

  /** Makes a blocking call on a thread of its own. */
  static <T> CompletableFuture<T> async(Supplier<T> call) {
    return CompletableFuture.supplyAsync(call, Threads.POOL);
  }

  /** Returns when the action waits, or has ended. */
  static Thread startUntilBlocked(Runnable action) {
    var thread = new Thread(action);
    thread.start();
    var states = Set.of(Thread.State.WAITING, Thread.State.TIMED_WAITING, Thread.State.TERMINATED);
    while (!states.contains(thread.getState())) {
      Thread.yield();
    }
    return thread;
  }

  private <Q, R> void handToTest(
      ServerServiceDefinition.Builder service, MethodDescriptor<Q, R> method) {
    service.addMethod(
        method,
        ServerCalls.asyncServerStreamingCall(
            (request, to) -> {
              // Without a handler, an answer throws if the client has just cancelled the call.
              ((ServerCallStreamObserver<R>) to).setOnCancelHandler(() -> {});
              calls.add(new Call<>(request, to));
            }));
  }

  private static <T> void reply(StreamObserver<T> to, T response) {
    to.onNext(response);
    to.onCompleted();
  }
}
