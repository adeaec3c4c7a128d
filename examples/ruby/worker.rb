require 'seriatim/v1/work_services_pb' # Generate it with grpc_tools_ruby_protoc.

# Worker.new(['127.0.0.1:7101'], topic: 'orders', subscription: 'billing') { |job| p job.task.messages }.run
class Worker
  Reject = Class.new(StandardError) # A handler raises this to reject a message. Any other error fails the message.
  Job = Struct.new(:task, :done, :cancel) # A handler counts its messages in `done`, and ends when `cancel.closed?`.
  FINAL = %i[NotFound InvalidArgument Unauthenticated PermissionDenied Unimplemented].map { GRPC.const_get(_1) }.freeze
  CHANNEL = { 'grpc.max_receive_message_length' => 8 << 20, 'grpc.use_local_subchannel_pool' => 1 }.freeze

  def initialize(endpoints, token: nil, ca_file: nil, **open, &handler)
    @endpoints, @open, @handler = endpoints.shuffle, { **open, answers_heartbeats: true }, handler
    @credentials = ca_file ? GRPC::Core::ChannelCredentials.new(File.read(ca_file)) : :this_channel_is_insecure
    @options = { metadata: token ? { 'authorization' => "Bearer #{token}" } : {}, return_op: true }
  end

  def stop
    @stopping = true
    @outbox&.push({ stop: true }) # `run` returns when all tasks have their results.
  end

  def run
    work(GRPC::Core::Channel.new(@endpoints.rotate!.first, CHANNEL, @credentials)) until @stopping
  rescue GRPC::BadStatus => e
    FINAL.include?(e.class) ? raise : warn(e.message)
    sleep rand(0.1..0.5)
    retry
  end

  private def work(channel)
    outbox = @outbox = Queue.new([{ open: @open }])
    jobs, silence = {}, 0
    stop if @stopping # It came before this stream had its outbox.
    requests = Enumerator.produce { Seriatim::V1::WorkRequest.new(outbox.pop || raise(StopIteration)) }
    call = Seriatim::V1::Workers::Stub.new(nil, nil, channel_override: channel).work(requests, **@options)
    Thread.new do
      sleep 0.1 until call.status || (silence += 1) > 50 # The stream has ended, or no response came for 5 s.
      call.cancel
      outbox << nil # gRPC reports the status OK only after the requests have ended.
    end
    call.execute.each do |response|
      silence = -response.extra_wait_ms / 100
      outbox << {} if response.tasks.empty? && response.lost_tasks.empty?
      jobs.keep_if { |thread, _| thread.alive? }
      jobs.each_value { |job| job.cancel.close if response.lost_tasks.include?(job.task.id) }
      response.tasks.map { Job.new(_1, 0, Queue.new) }.each { |job| jobs[Thread.new { outbox << result(job) }] = job }
    end
  ensure
    channel.close
    jobs.each_value { _1.cancel.close }.each_key(&:join) # Old and new handlers together would exceed the concurrency.
  end

  private def result(job)
    @handler.call(job)
    { results: [{ task: job.task.id, outcome: :TASK_OUTCOME_DONE }] }
  rescue Exception => e # Each task needs a result, also after an error that is no StandardError.
    outcome = e.is_a?(Reject) ? :TASK_OUTCOME_REJECTED : :TASK_OUTCOME_FAILED
    reason = String.new(e.message, encoding: 'UTF-8').scrub[0, 1024]
    { results: [{ task: job.task.id, outcome:, reason:, done_messages: [job.done, job.task.messages.size - 1].min }] }
  end
end
