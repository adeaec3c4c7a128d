import type { Server } from '@grpc/grpc-js';
import { METHODS } from '@seriatim/protocol';
import type { HealthImplementation } from 'grpc-health-check';

/** What a health check can ask for: each service, and the empty name for the whole node. */
const HEALTH_NAMES = new Set(['', ...Object.values(METHODS).map(({ path }) => path.split('/')[1] ?? '')]);

/**
 * gRPC's health and reflection services. Their libraries parse proto files when they load, which
 * would slow down each start. So a service joins the server at its first call.
 */
export class StandardServices {
  readonly #server: Server;
  /** The services that have joined the server, or are joining it. */
  readonly #added = new Map<string, Promise<void>>();
  #health: HealthImplementation | null = null;
  #isServing = false;

  constructor(server: Server) {
    this.#server = server;
  }

  /**
   * Resolves when the server has the service of this path, if that is one of the two. After a
   * failure, the next call tries again.
   */
  async prepare(path: string): Promise<void> {
    if (path.startsWith('/grpc.health.')) await this.#once('health', () => this.#addHealth());
    else if (path.startsWith('/grpc.reflection.'))
      await this.#once('reflection', () => this.#addReflection());
  }

  /** Sets what health checks answer. */
  serve(isServing: boolean): void {
    this.#isServing = isServing;
    for (const name of HEALTH_NAMES) this.#health?.setStatus(name, isServing ? 'SERVING' : 'NOT_SERVING');
  }

  #once(service: string, add: () => Promise<void>): Promise<void> {
    const known = this.#added.get(service);
    if (known !== undefined) return known;
    const adding = add();
    this.#added.set(service, adding);
    adding.catch(() => this.#added.delete(service));
    return adding;
  }

  async #addHealth(): Promise<void> {
    const library = await import('grpc-health-check');
    this.#health = new library.HealthImplementation();
    this.serve(this.#isServing);
    this.#health.addToServer(this.#server);
  }

  async #addReflection(): Promise<void> {
    const { ReflectionService } = await import('@grpc/reflection');
    const { reflectedFiles } = await import('@seriatim/protocol/reflected-files');
    new ReflectionService(reflectedFiles).addToServer(this.#server);
  }
}
