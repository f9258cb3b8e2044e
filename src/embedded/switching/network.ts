import { randomUUID } from "node:crypto";

/** A network that only joins a registry to its broker. Docker does not know it. */
export class Network {
  async start(): Promise<StartedNetwork> {
    return new StartedNetwork();
  }
}

export class StartedNetwork implements AsyncDisposable {
  readonly #name = `holdfast-without-docker-${randomUUID()}`;

  getId(): string {
    return this.#name;
  }

  getName(): string {
    return this.#name;
  }

  async stop(): Promise<void> {}

  async [Symbol.asyncDispose](): Promise<void> {}
}
