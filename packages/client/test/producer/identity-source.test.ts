import { describe, expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import { OrderedProducer } from '../../src/producer/producer.ts';
import { failure, setUp } from './producer-setup.ts';

describe.each([null, 'named'])('a producer with the name %s in a new cluster', (producerName) => {
  async function setUpUsed() {
    const { clock, broker, transport } = setUp();
    const cluster = new Cluster({ endpoints: ['n:1'], transport, clock, quiet: true });
    const producer = new OrderedProducer({ cluster, producerName });
    const identities: unknown[] = [];
    producer.events.on('identity', (identity) => identities.push(identity));
    const send = (value: string) => producer.send('t', { group: 'a', value });
    await clock.until(send('old'));
    const replace = (): void => {
      broker.topics.delete('t');
      broker.named.clear();
      broker.createTopic('t', 1);
      broker.requests.length = 0;
      broker.openings.length = 0;
      transport.fate = () => 'ok';
      cluster.identity.generation++;
    };
    return { clock, broker, transport, identities, send, replace };
  }

  it('takes a new identity, and sends again what is certainly not stored', async () => {
    const { clock, broker, transport, identities, send, replace } = await setUpUsed();
    transport.fate = () => 'refused';
    const sent = Promise.all([send('1'), send('2')]);
    await clock.pass(100);
    replace();
    await clock.until(sent);
    expect(broker.group('t', 'a')).toEqual(['1', '2']);
    expect(identities).toEqual([1, 2].map((producerId) => ({ producerId, epoch: 1 })));
    expect(broker.requests.map(({ walked }) => walked.producerId)).toEqual([2]);
    const openings = broker.openings.map(
      ({ epoch, previousEpoch, groups }) => `${epoch} ${previousEpoch} [${groups}]`,
    );
    expect(openings).toEqual(producerName === null ? [] : ['0 0 []', '1 0 []', '1 0 [a]']);
  });

  it('fails what may be stored in the old cluster, and the group goes on', async () => {
    const { clock, broker, transport, send, replace } = await setUpUsed();
    transport.fate = () => 'request lost';
    const sent = failure(send('1'));
    await clock.pass(100);
    replace();
    expect(await clock.until(sent)).toMatchObject({ code: 'WRONG_CLUSTER', outcome: 'unknown' });
    await clock.until(send('2'));
    expect(broker.group('t', 'a')).toEqual(['2']);
  });
});
