package seriatim.client;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.*;

import io.grpc.*;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;
import seriatim.proto.v1.*;

/** A node on loopback. It hands each produce request and each Work stream to the test. */
final class FakeNode extends BrokerGrpc.BrokerImplBase implements AutoCloseable {
  final Queue<Metadata> headers = new ConcurrentLinkedQueue<>();
  volatile TopicInfo topic = TopicInfo.newBuilder().setName("t").build();
  final BlockingQueue<Produce> produces = new LinkedBlockingQueue<>();
  private final BlockingQueue<Work> streams = new LinkedBlockingQueue<>();
  private final AtomicLong producerIds = new AtomicLong();
  private final Server server;

  record Produce(OrderedProduceRequest request, StreamObserver<OrderedProduceResponse> answer) {
    List<String> values() { return request.getMessagesList().stream().map(m -> m.getValue().toStringUtf8()).toList(); }

    void store() { reply(answer, receipts().build()); }

    void conflict(long current) {
      reply(answer, receipts().addPartitionErrors(PartitionError.newBuilder().setCode("SEQUENCE_CONFLICT")
          .setNotApplied(true).addMessageIndexes(0).setCurrentSequence(current)).build());
    }

    void loseLeader() {
      reply(answer, receipts().addPartitionErrors(PartitionError.newBuilder().setCode("NOT_COMMITTED")
          .addMessageIndexes(0)).build());
    }

    void refuse(String code) { answer.onError(refusal(code)); }

    void loseAnswer() { answer.onError(Status.UNAVAILABLE.asException()); }

    private OrderedProduceResponse.Builder receipts() {
      var response = OrderedProduceResponse.newBuilder();
      for (int i = 0; i < request.getMessagesCount(); i++) response.addPartitions(0).addOffsets(i).addSequences(i + 1);
      return response;
    }
  }

  record Work(BlockingQueue<WorkRequest> requests, StreamObserver<WorkResponse> responses)
      implements StreamObserver<WorkRequest> {
    WorkRequest next() throws InterruptedException { return take(requests); }

    void give(long id, String group, int messages) { give(id, group, messages, 0); }

    void give(long id, String group, int messages, int partition) {
      var task = seriatim.proto.v1.Task.newBuilder().setId(id).setGroup(group).setPartition(partition)
          .addAllMessages(Collections.nCopies(messages, seriatim.proto.v1.Message.getDefaultInstance()));
      responses.onNext(WorkResponse.newBuilder().addTasks(task).build());
    }

    /** When this returns, the worker has read all earlier responses, and has sent nothing else. */
    void heartbeat() throws InterruptedException {
      responses.onNext(WorkResponse.getDefaultInstance());
      assertEquals(WorkRequest.getDefaultInstance(), next());
    }

    @Override public void onNext(WorkRequest request) { requests.add(request); }

    @Override public void onError(Throwable error) {}

    @Override public void onCompleted() {}
  }

  FakeNode() throws IOException {
    var workers = new WorkersGrpc.WorkersImplBase() {
      @Override public StreamObserver<WorkRequest> work(StreamObserver<WorkResponse> responses) {
        var work = new Work(new LinkedBlockingQueue<>(), responses);
        streams.add(work);
        return work;
      }
    };
    server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0)).addService(this).addService(workers)
        .intercept(new ServerInterceptor() {
          @Override public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata sent,
              ServerCallHandler<Q, R> next) {
            headers.add(sent);
            return next.startCall(call, sent);
          }
        }).build().start();
  }

  String endpoint() { return "127.0.0.1:" + server.getPort(); }

  Produce nextProduce() throws InterruptedException { return take(produces); }

  Work nextStream() throws InterruptedException {
    Work work = take(streams);
    assertTrue(work.next().getOpen().getAnswersHeartbeats());
    return work;
  }

  @Override public void describeCluster(DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> to) {
    reply(to, DescribeClusterResponse.newBuilder().setClusterId("fake").build());
  }

  @Override public void getCapabilities(GetCapabilitiesRequest request, StreamObserver<GetCapabilitiesResponse> to) {
    reply(to, GetCapabilitiesResponse.newBuilder().setMessageBytesMax(1_000).setRequestBytesMax(4_000_000)
        .setRequestMessagesMax(1_000).setGroupBytesMax(256).build());
  }

  @Override public void listTopics(ListTopicsRequest request, StreamObserver<ListTopicsResponse> to) {
    reply(to, ListTopicsResponse.newBuilder().addTopics(topic).build());
  }

  @Override public void initProducer(InitProducerRequest request, StreamObserver<InitProducerResponse> to) {
    reply(to, InitProducerResponse.newBuilder().setProducerId(producerIds.incrementAndGet()).setEpoch(1).build());
  }

  @Override public void orderedProduce(OrderedProduceRequest request, StreamObserver<OrderedProduceResponse> to) {
    produces.add(new Produce(request, to));
  }

  @Override public void close() { server.shutdownNow(); }

  static StatusException refusal(String code) {
    var trailers = new Metadata();
    trailers.put(Connections.key("seriatim-code"), code);
    trailers.put(Connections.key("seriatim-outcome"), "not-applied");
    return Status.FAILED_PRECONDITION.asException(trailers);
  }

  /** Gives the code and the outcome of a future that fails. */
  static String failure(Future<?> future) {
    var error = (SeriatimException) assertThrows(ExecutionException.class, future::get).getCause();
    return error.code() + " " + error.outcome();
  }

  static <T> T take(BlockingQueue<T> queue) throws InterruptedException {
    return Objects.requireNonNull(queue.poll(30, SECONDS), "nothing came");
  }

  private static <T> void reply(StreamObserver<T> to, T response) {
    to.onNext(response);
    to.onCompleted();
  }
}
