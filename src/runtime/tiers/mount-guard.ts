import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { OWNERS, REPLACEMENT } from "../../core/tiers/saved/format.ts";
import { unless } from "../objects/directory-objects.ts";

/**
 * Notices when a store's directory is unmounted. Its path then leads to the bare mount point, which would take
 * uploads and report every earlier segment as lost, until the next mount hides it.
 */
export class MountGuard {
  private readonly location: string;
  /** Device and inode of the directory that was last seen to be a store; null if none was. */
  private identity: string | null = null;

  constructor(location: string) {
    this.location = location;
  }

  /** Runs `operation`. Throws instead of its result or error if the store was absent before or after it. */
  async run<T>(operation: () => Promise<T>): Promise<T> {
    await this.check();
    try {
      return await operation();
    } finally {
      await this.check();
    }
  }

  private async check(): Promise<void> {
    const found = await unless(["ENOENT"], stat(this.location, { bigint: true }));
    const identity = found && `${found.dev} ${found.ino}`;
    if (identity !== null && identity === this.identity) return;
    // A store that is mounted again may be another device.
    if (await this.isStore()) this.identity = identity;
    else if (this.identity !== null)
      throw new Error(
        `${this.location} no longer leads to the store, so nothing is uploaded or deleted. ` +
          `Mount it again. If the store is lost, create the empty file ${REPLACEMENT} in this directory`,
      );
  }

  private async isStore(): Promise<boolean> {
    const claims = await unless(["ENOENT"], readdir(join(this.location, OWNERS)));
    return Boolean(claims?.length || (await unless(["ENOENT"], stat(join(this.location, REPLACEMENT)))));
  }
}
