import { setTimeout as pause } from 'node:timers/promises';
import { RepairDesk } from '@seriatim/client';
import type { Cause, RepairInfo } from '@seriatim/protocol';
import { count, fromNow } from '@seriatim/protocol/words';
import { type ActorCommandOptions, actorOf, say, withClient } from '../options/clients.ts';
import { type CommonOptions, UsageError } from '../options/usage.ts';
import { type Columns, writeFields, writeTable } from '../output/table.ts';
import { note, Progress, type Terminal, write, writeJson } from '../output/terminal.ts';
import { type GroupsOptions, type ResolveCommandOptions, resolutionOf } from './group-command.ts';

const withRepairs = withClient(RepairDesk);
const LOOK_MILLISECONDS = 250;

/** Options of `group resolve --cause`. */
interface RepairOptions extends ResolveCommandOptions {
  readonly cause: string;
  readonly trial?: number;
  readonly rate?: number;
  readonly detach?: boolean;
}

const CAUSES: Columns<Cause> = {
  Id: ({ id }) => id,
  Groups: ({ groups }) => groups,
  Waiting: ({ waiting }) => waiting,
  First: ({ firstMs }) => fromNow(firstMs),
  Last: ({ lastMs }) => fromNow(lastMs),
  Example: ({ examples }) => examples[0] ?? '',
  Cause: ({ text }) => text,
};

const REPAIRS: Columns<RepairInfo> = {
  Id: ({ id }) => `${id}`,
  Subscription: ({ topic, subscription }) => `${topic} ${subscription}`,
  Cause: ({ cause }) => cause,
  State: ({ state }) => state,
  Groups: ({ groups }) => groups,
  Succeeded: ({ succeeded }) => succeeded,
  Failed: ({ failed }) => failed,
  Who: ({ who }) => who,
  Note: (repair) => repair.note,
};

/** `doctor`. Returns true if nothing is wrong. */
export async function doctor(terminal: Terminal, options: CommonOptions): Promise<boolean> {
  const { findings, nodes, topics, subscriptions } = await withRepairs(options, (admin, call) =>
    admin.overview(undefined, call),
  );
  if (options.json) await writeJson(terminal, { findings });
  else {
    for (const { critical, problem, advice, runbook } of findings) {
      const lines = [
        `${critical ? 'CRITICAL' : 'Warning'}: ${problem}`,
        advice,
        `Runbook ${runbook} in docs/operating/runbooks.md`,
      ];
      await write(terminal.stdout, `${lines.join('\n  ')}\n\n`);
    }
    const checked = `${count(nodes.length, 'node')}, ${count(topics.length, 'topic')} and ${count(subscriptions.length, 'subscription')}`;
    note(terminal, `Checked ${checked}: ${count(findings.length, 'finding')}.`);
  }
  return findings.length === 0;
}

/** `group causes` */
export async function listCauses(terminal: Terminal, options: GroupsOptions): Promise<void> {
  const { topic, subscription } = options;
  const { causes, topics } = await withRepairs(options, (admin, call) =>
    admin.overview({ topic, subscription }, call),
  );
  const silent = topics[0]?.silentPartitions ?? 0;
  if (silent > 0)
    note(terminal, `The list is not complete: no leader answers for ${count(silent, 'partition')}.`);
  if (options.json) return writeJson(terminal, { causes });
  await writeTable(terminal, causes, CAUSES, 'No group waits for an operator.');
  const command = `npx seriatim group resolve ${topic} ${subscription} --cause ID --retry`;
  if (causes.length > 0) note(terminal, `\nAfter you have fixed a cause: ${command}`);
}

/** `group resolve --cause`. Returns true if all groups have succeeded, or if it does not wait. */
export async function repairCause(terminal: Terminal, options: RepairOptions): Promise<boolean> {
  if (options.head !== undefined) throw new UsageError('--head works only with one group');
  const { topic, subscription, cause, trial, rate: groupsPerSecond, detach = false } = options;
  const resolution = await resolutionOf(options);
  const order = { topic, subscription, cause, trial, groupsPerSecond, resolution };
  return withRepairs(options, async (admin, call) => {
    let repair = await admin.start(order, actorOf(terminal, options));
    const { id, groups } = repair;
    note(
      terminal,
      `Repair ${id} of ${count(groups, 'group')} runs in the cluster, also after Ctrl-C. To pause it: npx seriatim repair pause ${id}`,
    );
    const progress = new Progress(terminal);
    while (!detach && repair.state === 'running') {
      await pause(LOOK_MILLISECONDS);
      repair = (await admin.repairs(call)).find((one) => one.id === id) ?? repair;
      // A note may quote a consumer. It must not control the terminal.
      progress.bar(
        repair.succeeded + repair.failed,
        groups,
        `groups. ${repair.note.replace(/\p{Cc}/gu, ' ').slice(0, 100)}`,
      );
    }
    progress.end();
    const { state, succeeded, failed } = repair;
    if (options.json) await writeJson(terminal, repair);
    else
      await writeFields(terminal, {
        State: state,
        Succeeded: succeeded,
        'Failed again': failed,
        Note: repair.note,
      });
    return detach || succeeded === groups;
  });
}

/** `repair list` */
export async function listRepairs(terminal: Terminal, options: CommonOptions): Promise<void> {
  const repairs = await withRepairs(options, (admin, call) => admin.repairs(call));
  if (options.json) await writeJson(terminal, { repairs });
  else await writeTable(terminal, repairs, REPAIRS, 'No repair runs, and none has ended lately.');
}

/** `repair pause`, `repair continue` and `repair cancel` */
export function controlRepair(
  terminal: Terminal,
  options: ActorCommandOptions & {
    readonly id: number;
    readonly state: Parameters<RepairDesk['control']>[1];
  },
): Promise<void> {
  const { id, state } = options;
  return withRepairs(options, async (admin, call) => {
    const repair = (await admin.repairs(call)).find((one) => one.id === id);
    if (repair === undefined)
      throw new Error(`this node knows no repair ${id}; see \`npx seriatim repair list\``);
    await admin.control(repair, state, actorOf(terminal, options));
    await say(terminal, options, { id, state }, `Repair ${id} is ${state}.`);
  });
}
