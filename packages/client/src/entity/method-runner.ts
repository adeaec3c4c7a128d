import type { DeliveredMessage } from '../consumer/delivery.ts';
import type { OpenStep } from '../consumer/steps/open-step.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { isError } from '../contracts/reason.ts';
import { andThen, type Eventually, orElse } from '../typed/eventually.ts';
import { describeIssues, readValue } from '../typed/json-value.ts';
import type { SchemaResult } from '../typed/standard-schema.ts';
import { StepState } from '../typed/state/step-state.ts';
import { UnfitStates } from '../typed/state/unfit-states.ts';
import { defaultState, unshared } from './default-state.ts';
import type { CheckedDefinition, ServedMethod } from './definition.ts';
import { DeployWaits } from './deploy-waits.ts';
import type { EntitySetup } from './entity-setup.ts';
import type { Envelope } from './envelope.ts';
import { MethodEffects } from './method-effects.ts';
import { MutableState } from './mutable-state.ts';
import { Self } from './self.ts';

/** A message that a worker is handling. */
export interface EntityRequest {
  readonly type: Envelope['type'];
  readonly message: DeliveredMessage;
  readonly step: OpenStep;
}

/** Runs handlers on the states of their keys. */
export class MethodRunner {
  readonly #definition: CheckedDefinition;
  readonly #setup: EntitySetup;
  readonly #unfitStates = new UnfitStates();
  readonly #unknownStates: DeployWaits;
  /** A key needs no stored state while it has this JSON. */
  readonly #constantDefault: string | null;

  constructor(
    definition: CheckedDefinition,
    setup: EntitySetup,
    clock: ClientClock,
    constantDefault: string | null,
  ) {
    this.#definition = definition;
    this.#setup = setup;
    this.#unknownStates = new DeployWaits(clock);
    this.#constantDefault = constantDefault;
  }

  /** If it throws or rejects, the step has no effects. */
  run(request: EntityRequest, method: ServedMethod, input: unknown): Eventually<unknown> {
    const { type, message, step } = request;
    return andThen(this.#stateOf(request), (state) => {
      // The lease may have ended while an asynchronous schema was at work.
      if (message.settled) return undefined;
      const dropEffects = step.savepoint();
      const effects = new MethodEffects(step, state);
      const finish = (output: unknown): Eventually<unknown> => {
        // A forgotten `throw` must not commit what the handler meant to refuse.
        if (typeof output === 'object' && isError(output)) throw output;
        if (type === 'call') effects.reply(method, output);
        return andThen(effects.finish(), () =>
          this.#setup.ensureTargets(effects.targets, message.attempt > 1),
        );
      };
      return orElse(
        () => andThen(method.handler(new Self(this.#definition, message, effects), input), finish),
        (error) => {
          effects.end();
          dropEffects();
          throw error;
        },
      );
    });
  }

  #stateOf({ message, step }: EntityRequest): Eventually<MutableState> {
    const schema = this.#definition.state;
    const mutable = (value: unknown, unstoredJson?: string | null): MutableState =>
      new MutableState(new StepState(step, schema, value), value, unstoredJson);
    if (step.sharedState.length === 0)
      return andThen(defaultState(schema), ({ value }) => mutable(value, this.#constantDefault));
    const reading = orElse<SchemaResult<unknown>>(
      () => readValue(schema, step.sharedState),
      (error) => this.#unfitStates.threw(message, error),
    );
    return andThen(reading, (result) => {
      if (result.issues !== undefined) {
        // A newer worker may have stored it, for example with a new value of an enum.
        const reason = describeIssues(result.issues, 'the stored state');
        this.#unknownStates.postponeUnlessOver(message, 'state', reason);
        return this.#unfitStates.hasIssues(message, result.issues);
      }
      this.#unfitStates.fits(message);
      return mutable(unshared(result.value));
    });
  }
}
