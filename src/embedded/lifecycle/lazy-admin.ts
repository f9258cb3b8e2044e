import { Admin } from "../../admin/admin.ts";
import type { ClientRuntime } from "../../admin/client/client-runtime.ts";
import { closableRuntime } from "../../cluster/awake-runtime.ts";

/** An admin client that connects at its first use, and again after `close` or a failed attempt. */
export class LazyAdmin {
  /** The connected client; null while it is connecting. */
  current: Admin | null = null;
  private connecting: Promise<Admin> | null = null;
  private readonly bootstrapServers: string;
  private readonly runtime: ClientRuntime;
  private readonly isKnownToRun: () => boolean;

  constructor(bootstrapServers: string, runtime: ClientRuntime, isKnownToRun: () => boolean) {
    this.bootstrapServers = bootstrapServers;
    this.runtime = runtime;
    this.isKnownToRun = isKnownToRun;
  }

  connect(): Promise<Admin> {
    if (this.connecting !== null) return this.connecting;
    const connecting: Promise<Admin> = Admin.connect(
      this.bootstrapServers,
      undefined,
      undefined,
      closableRuntime(this.runtime, () => this.connecting === connecting),
      this.isKnownToRun,
    ).then(
      (admin) => {
        if (this.connecting === connecting) this.current = admin;
        return admin;
      },
      (error: unknown) => {
        if (this.connecting === connecting) this.connecting = null;
        throw error;
      },
    );
    this.connecting = connecting;
    return connecting;
  }

  async close(): Promise<void> {
    const { connecting } = this;
    this.connecting = null;
    this.current = null;
    if (connecting !== null) (await connecting.catch(() => null))?.close();
  }
}
