import { SIZES } from '../../../runtime/sizes.ts';
import { Walk } from '../term/walk.ts';
import type { DispatchContext } from './dispatch-context.ts';

export interface BacklogRestOptions
  extends Pick<DispatchContext, 'clock' | 'quietTopics' | 'settings' | 'term' | 'topic'> {
  /** Counts the subscription's unsettled messages in this partition. */
  readonly unsettled: () => number;
  /** Makes the dispatcher work at once. */
  readonly resume: () => void;
}

/**
 * Makes the delivery of a backlog background work while another topic is quiet. All such
 * dispatchers of a node take turns, and share their rests. See decision 071.
 */
export class BacklogRest {
  readonly #options: BacklogRestOptions;
  #isResting = false;

  constructor(options: BacklogRestOptions) {
    this.#options = options;
  }

  /** True if the dispatcher must take small steps, and rest between them. */
  get isNeeded(): boolean {
    const { quietTopics, settings, topic, unsettled } = this.#options;
    // A call waits for its step, and has a deadline.
    if (settings().steps) return false;
    // With rests, the backlog of a busy topic could grow for ever.
    return quietTopics.hasOther(topic) && !quietTopics.isBusy(topic) && unsettled() > SIZES.liveMessages;
  }

  /** True while the dispatcher must neither read nor deliver. It still takes settlements. */
  get isResting(): boolean {
    return this.#isResting;
  }

  /** Call it after a step that has found work. */
  begin(): void {
    const { resume, term } = this.#options;
    const slices = new Walk(this.#options, 'backlogs');
    this.#isResting = true;
    term.spawn(async () => {
      await slices.next();
      term.check();
      this.#isResting = false;
      resume();
      slices.endStep();
    });
  }
}
