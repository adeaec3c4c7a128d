import type { Consumer } from '../consumer/consumer.ts';
import { RUN_OPTIONS } from '../consumer/consumer-config.ts';
import type { DeliveredMessage } from '../consumer/delivery.ts';
import type { OpenStep } from '../consumer/steps/open-step.ts';
import { invalidArgument } from '../contracts/arguments.ts';
import { constantDefault } from './default-state.ts';
import { type CheckedDefinition, withHandlers } from './definition.ts';
import type { EntityCluster } from './entity-cluster.ts';
import { EntitySetup } from './entity-setup.ts';
import { ENTITY_SUBSCRIPTION } from './envelope.ts';
import { MethodRunner } from './method-runner.ts';
import { RequestRouter } from './request-router.ts';

/** The {@link Consumer} that runs the handlers of an entity. Close it before the cluster. */
export interface EntityWorker
  extends Pick<Consumer, 'events' | 'status' | 'close' | 'abort' | typeof Symbol.asyncDispose> {
  /**
   * Resolves when the worker or its cluster is closed. It rejects as {@link Consumer.run} does, for
   * example if the token is revoked. Unless you handle that rejection, Node ends the process.
   */
  readonly closed: Promise<void>;
}

const DEFAULT_HANDLER_TIMEOUT_MILLISECONDS = 30_000;

/** See `Entity.serve`. */
export async function startWorker(
  cluster: EntityCluster,
  definition: CheckedDefinition,
  handlers: unknown,
  givenOptions: unknown,
): Promise<EntityWorker> {
  const methods = withHandlers(definition, handlers);
  const { messagesPerTask, batch, ...options } = RUN_OPTIONS(givenOptions, 'options');
  if (messagesPerTask !== undefined) throw invalidArgument('messagesPerTask', 'a method handles one message');
  if (batch !== undefined) throw invalidArgument('batch', 'a method handles one message');
  const setup = new EntitySetup(cluster, definition);
  await setup.ensureEntity();

  const runner = new MethodRunner(definition, setup, cluster.clock, await constantDefault(definition.state));
  const router = new RequestRouter(methods, runner, cluster.clock);
  const consumer = cluster.consumer({
    topic: definition.name,
    subscription: ENTITY_SUBSCRIPTION,
    steps: true,
  });
  const connected = new Promise((resolve) => consumer.events.once('connected', resolve));
  const running = consumer.run(
    (message, step) => router.handle(message as DeliveredMessage, step as OpenStep),
    {
      handlerTimeout: DEFAULT_HANDLER_TIMEOUT_MILLISECONDS,
      ...options,
    },
  );
  await Promise.race([connected, running]);

  const stopWatching = cluster.onClose(() => consumer.abort());
  return {
    // The race has handled `running`. A failure of this new promise can't go unnoticed.
    closed: running.finally(stopWatching),
    events: consumer.events,
    get status() {
      return consumer.status;
    },
    close: (limit) => consumer.close(limit),
    abort: () => consumer.abort(),
    [Symbol.asyncDispose]: () => consumer.close(),
  };
}
