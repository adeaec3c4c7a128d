import type { NodeId } from '@seriatim/multiraft';
import { type MethodName, NO_LIMITS, requestFromJson } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { AuditLog } from '../../../../broker/src/access/audit-log.ts';
import { Caller } from '../../../../broker/src/access/caller.ts';
import { Quota } from '../../../../broker/src/access/quota.ts';
import { LateScene } from './late-scene.ts';

const IDS = [1, 2, 3] as NodeId[];
const IDLE = { name: 'shop.public.seriatim_outbox', key: '7', backlog: { oldestMs: 0 } };

function callWith(scene: LateScene, grant: string, name: MethodName, fields: object = {}) {
  const { api, process } = scene.metaLeader;
  const { clock } = process;
  const identity = { name: 'app', grants: [grant], limits: NO_LIMITS, tokenHash: '', createdMs: 0 };
  const caller = new Caller(identity, '', new Quota(clock, identity), new AuditLog(1, clock, () => {}));
  return api.answer(name, caller, requestFromJson(name, JSON.stringify(fields)), clock.now() + 10_000);
}

async function problems(scene: LateScene, grant = 'admin:*'): Promise<string[]> {
  const { overview } = await callWith(scene, grant, 'GetOverview');
  return overview.findings.filter(({ runbook }) => runbook === 35).map(({ problem }) => problem);
}

it('a change of leader raises nothing, and a missing relay shows after a power loss', () =>
  LateScene.run(async (scene) => {
    const { world } = scene;
    await scene.call('ReportOutbox', IDLE, undefined, scene.follower);
    world.kill(scene.metaLeader.node);
    await scene.sleep(30_000);
    expect(await problems(scene)).toEqual([]);
    for (const id of [...world.nodes.keys()]) world.kill(id);
    for (const id of IDS) world.start(id, IDS);
    await scene.sleep(45_000);
    expect(await problems(scene)).toEqual([expect.stringContaining('No relay of PostgreSQL outbox shop.')]);
  }));

it('a producer can report, and only the watchers of a topic see its stopped group', () =>
  LateScene.run(async (scene) => {
    const stop = { topic: 't', group: 'ann', groups: 1, messageId: 'm', code: 'DISK_FULL', waitedMs: 61_000 };
    const report = { ...IDLE, backlog: { oldestMs: 61_000, stops: [stop] } };
    const denied = { code: 'PERMISSION_DENIED' };
    await expect(callWith(scene, 'consume:t', 'ReportOutbox', report)).rejects.toMatchObject(denied);
    await callWith(scene, 'produce:t', 'ReportOutbox', report);
    expect(await problems(scene, 'consume:t')).toEqual([expect.stringContaining('"ann" of topic t')]);
    for (const grant of ['produce:t', 'admin:other']) expect(await problems(scene, grant)).toEqual([]);
    const [{ id }] = scene.metaLeader.state.relays;
    await expect(callWith(scene, 'admin:t', 'ForgetOutbox', { id })).rejects.toMatchObject(denied);
  }));
