import type { NodeId } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { LateScene } from './late-scene.ts';

const IDS = [1, 2, 3] as NodeId[];
const SCHEDULE = { location: '/backups', everyMs: 60_000 };

it('all nodes know the last success after a power loss', () =>
  LateScene.run(async (scene) => {
    const { world } = scene;
    await scene.call('ReportBackup', { ...SCHEDULE, succeeded: true }, undefined, scene.follower);
    const { backups } = scene.metaLeader.state;
    expect(backups).toMatchObject([{ ...SCHEDULE, succeededAt: expect.any(Number) }]);
    for (const id of IDS) world.kill(id);
    for (const id of IDS) world.start(id, IDS);
    await scene.sleep(10_000);
    for (const id of IDS) expect(world.nodes.get(id).state.backups).toEqual(backups);
  }));

it('refuses bad locations, too many locations, and a right to back up one topic', () =>
  LateScene.run(async (scene) => {
    const expectAt = (location: string) => scene.call('ExpectBackups', { ...SCHEDULE, location });
    for (const location of ['', 'a\nb', 'a'.repeat(1_025)])
      await expect(expectAt(location)).rejects.toThrow('1 to 1024 characters');
    for (let at = 0; at < 16; at++) await expectAt(`/${at}`);
    await expect(expectAt('/16')).rejects.toThrow('16 locations, its limit');
    expect(await expectAt('/0')).toHaveProperty('locations.length', 16);
    await expect(scene.call('CreateIdentity', { name: 'b', grants: ['backup:t'] })).rejects.toThrow(
      'backup:*',
    );
  }));
