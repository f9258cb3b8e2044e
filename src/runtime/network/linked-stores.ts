import { realpath } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { Logger } from "../../core/ports/index.ts";
import { setTimeout } from "../time/real-time.ts";
import { SECRET_FILES } from "./store-settings.ts";
import type { TlsContexts } from "./tls-contexts.ts";

const POLL_MS = 5000;
/** Time for all nodes to take a step towards a new authority. By default, a kubelet sees a Secret within 90 s. */
const STEP_MS = 120_000;

/**
 * Reloads a node's key and trust stores when a symbolic link on the way to them changes, which is how Kubernetes
 * updates a Secret. A file that is changed in place is not watched, because it may be half written.
 */
export class LinkedStores {
  private readonly contexts: TlsContexts;
  private readonly logger: Pick<Logger, "info" | "error">;
  /**
   * Targets of the links at the last reload; null if it was not complete. The first check reloads, because they may
   * have changed since the start.
   */
  private loaded: string | null = "";
  private loggedReason: string | null = null;

  constructor(contexts: TlsContexts, logger: Pick<Logger, "info" | "error">) {
    this.contexts = contexts;
    this.logger = logger;
  }

  /** Checks the links for as long as the process runs. */
  watch(delayMs = POLL_MS): void {
    setTimeout(() => void this.check().then((nextMs) => this.watch(nextMs)), delayMs).unref();
  }

  /** Returns the time until the next check, in ms. */
  async check(): Promise<number> {
    const paths = this.contexts.locations().flatMap((path) => [path, ...SECRET_FILES.map((name) => join(path, name))]);
    const targets = (await Promise.all(paths.map(linkTarget))).join("");
    if (targets === this.loaded) return POLL_MS;
    const { reason, listeners, isComplete } = this.contexts.reload();
    // Rejected stores are tried again, because a certificate may not be valid yet.
    this.loaded = isComplete ? targets : null;
    if (reason !== null && reason !== this.loggedReason)
      this.logger.error("The new key and trust stores cannot be used; keeping the previous stores.", { reason });
    this.loggedReason = reason;
    if (listeners.length > 0)
      this.logger.info("New connections will use the updated key and trust stores.", { listeners: listeners.join() });
    if (isComplete || reason !== null) return POLL_MS;
    this.logger.info("The authority is changing, so this node trusts both until its next step.", { inMs: STEP_MS });
    return STEP_MS;
  }
}

/** Returns where the links in `path` lead; "" if it has none, or does not exist. */
function linkTarget(path: string): Promise<string> {
  return realpath(path).then(
    (target) => (target === resolve(path) ? "" : target),
    () => "",
  );
}
