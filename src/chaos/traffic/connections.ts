import type { ClientRequest } from "../../cluster/requests/client-request.ts";

/** Tells the instances of a program apart by their connections, whose ids grow. */
export class Connections {
  readonly open = new Set<number>();
  /** Whether the newest instance has fetched from the input. */
  hasNewReader = false;
  private last = 0;
  private lastBeforeStart = 0;
  /** The connection that last used each member id and transactional id. */
  private readonly users = new Map<string, number>();

  /** Whether the newest instance has connected. */
  get hasNew(): boolean {
    return this.isNew(this.last);
  }

  /** Returns whether a connection was opened after the start of the newest instance. */
  isNew(connection: number): boolean {
    return connection > this.lastBeforeStart;
  }

  /** Returns whether the last user of a member id or transactional id has disconnected. */
  isAbandoned(id: string): boolean {
    const connection = this.users.get(id);
    return connection !== undefined && !this.open.has(connection);
  }

  onInstanceStarted(): void {
    this.lastBeforeStart = this.last;
    this.hasNewReader = false;
  }

  onRequest({ connection, memberId, transactionalId }: ClientRequest): void {
    this.open.add(connection);
    this.last = Math.max(this.last, connection);
    for (const id of [memberId, transactionalId]) if (id !== null) this.users.set(id, connection);
  }
}
