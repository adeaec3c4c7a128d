import { Server } from '@grpc/grpc-js';
import { expect, test, vi } from 'vitest';
import { StandardServices } from '../../src/server/standard-services.ts';

test.each(['/grpc.health.v1.Health/Check', '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo'])(
  'adds the service of %s at the next call after a failure, and then never again',
  async (path) => {
    const server = new Server();
    const addService = vi.spyOn(server, 'addService').mockImplementationOnce(() => {
      throw new Error('EMFILE');
    });
    const services = new StandardServices(server);
    await expect(services.prepare(path)).rejects.toThrow('EMFILE');
    await services.prepare(path);
    expect(addService).toHaveReturned();
    addService.mockClear();
    await services.prepare(path);
    expect(addService).not.toHaveBeenCalled();
  },
);
