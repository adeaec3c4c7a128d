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
  #addingHealth: Promise<void> | null = null;
  #addingReflection: Promise<void> | null = null;
  #health: HealthImplementation | null = null;
  #isServing = false;

  constructor(server: Server) {
    this.#server = server;
  }

  /** Resolves when the server has the service of this path, if that is one of the two. */
  async prepare(path: string): Promise<void> {
    if (path.startsWith('/grpc.health.')) {
      this.#addingHealth ??= this.#addHealth();
      await this.#addingHealth;
    } else if (path.startsWith('/grpc.reflection.')) {
      this.#addingReflection ??= this.#addReflection();
      await this.#addingReflection;
    }
  }

  /** Sets what health checks answer. */
  serve(isServing: boolean): void {
    this.#isServing = isServing;
    for (const name of HEALTH_NAMES) this.#health?.setStatus(name, isServing ? 'SERVING' : 'NOT_SERVING');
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
