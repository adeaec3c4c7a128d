require 'json'
require_relative '../../../examples/ruby/worker'

# Turns the commands of the conformance run into calls of the example worker.
class Driver
  def initialize
    @lock = Mutex.new
    @waiting = {}
    @tasks = 0
  end

  def run
    $stdin.each_line { |line| execute(JSON.parse(line, symbolize_names: true)) }
    @worker&.stop
  end

  private

  def execute(command)
    case command[:op]
    when 'connect' then connect(command)
    when 'work' then work(command)
    when 'finish' then @lock.synchronize { @waiting.delete(command[:task])&.last&.push(command) }
    when 'stop' then @worker&.stop
    else raise ArgumentError, "the Ruby worker has no command #{command[:op]}"
    end
  end

  def connect(command)
    @connection = command
    write(id: command[:id], ok: true)
  end

  def work(command)
    worker = @worker = Worker.new(
      @connection[:endpoints],
      token: @connection[:token], ca_file: @connection[:caFile],
      **command.slice(:topic, :subscription, :concurrency),
      messages_per_task: command[:messagesPerTask], task_timeout_ms: command.fetch(:taskTimeoutMs, 0)
    ) { |job| handle(job) }
    Thread.new do
      worker.run
      write(id: command[:id], ok: true)
    rescue GRPC::BadStatus => e
      code, outcome = e.metadata.values_at('seriatim-code', 'seriatim-outcome')
      write(id: command[:id], ok: false, code:, outcome:, message: e.details)
    end.abort_on_exception = true
  end

  def handle(job)
    finish = wait_for_finish(job) or raise 'cancelled'
    job.done = finish.fetch(:doneMessages, 0)
    raise Worker::Reject, finish[:reason] if finish[:outcome] == 'reject'
    raise finish[:reason].to_s if finish[:outcome] == 'fail'
  end

  # Gives the command `finish`, or nil if the worker cancels the job first.
  def wait_for_finish(job)
    inbox = Queue.new
    @lock.synchronize do
      report_cancelled # Threads wake in any order, but the events must keep the order of the worker's actions.
      @waiting[@tasks += 1] = [job, inbox]
      write(event: 'task', task: @tasks, **describe(job.task))
    end
    watcher = Thread.new do
      job.cancel.pop
      @lock.synchronize { report_cancelled }
    end
    inbox.pop.tap { @lock.synchronize { watcher.kill } }
  end

  def report_cancelled
    @waiting.select { |_, (job, _)| job.cancel.closed? }.each do |task, (_, inbox)|
      @waiting.delete(task)
      write(event: 'cancelled', task:)
      inbox.close
    end
  end

  def describe(task)
    messages = task.messages.zip(task.sequences).map do |message, sequence|
      { value: text(message.value), sequence:, headers: message.headers.to_h { [_1.name, text(_1.value)] } }
    end
    token = task.token.to_h.values_at(:generation, :route_epoch, :epoch, :counter)
    { group: task.group, attempt: task.attempt, token:, messages: }
  end

  def text(bytes) = String.new(bytes, encoding: 'UTF-8').scrub

  def write(object) = $stdout.write("#{JSON.generate(object)}\n")
end

$stdin.set_encoding('UTF-8')
$stdout.sync = true
Driver.new.run
