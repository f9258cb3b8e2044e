import { statSync } from "node:fs";
import type { ConnectionHandler, Network, NetworkError } from "../../core/ports/index.ts";
import { Failure } from "../../runtime/failure.ts";
import { type Address, BrokerLink } from "./broker-link.ts";
import type { ClientProperties } from "./client-file.ts";
import type { ClientRuntime } from "./client-runtime.ts";
import { isRefusal, unreachableFailure } from "./connection-advice.ts";
import { TOTAL_MS } from "./patience.ts";

/** A file in which one of these has changed describes another cluster, whose login must not go to this one. */
const IDENTITY = ["bootstrap.servers", "security.protocol", "sasl.mechanism"];

type Build = (properties: ClientProperties) => ClientRuntime;

/**
 * Returns a runtime whose logins use what the client's file contains at that time. Calls `onRefused` if the brokers
 * accept no login for `default.api.timeout.ms`.
 */
export function withRenewedLogin(
  properties: ClientProperties,
  build: Build,
  onRefused?: (failure: Failure) => void,
): ClientRuntime {
  const first = build(properties);
  if (!first.hasCredentials) return first;
  const current = renewing(properties, first, build);
  const renewed: Network = {
    listen: (...args) => first.network.listen(...args),
    connect: (...args) => current().network.connect(...args),
  };
  const { httpLogin, currentToken } = first;
  return {
    ...first,
    network: onRefused === undefined ? renewed : new RefusalWatch({ ...first, network: renewed }, onRefused),
    httpLogin: httpLogin && {
      ...httpLogin,
      get userInfo() {
        return current().httpLogin?.userInfo;
      },
    },
    ...(currentToken && { currentToken: () => (current().currentToken ?? currentToken)() }),
  };
}

/** Returns a function that gives the runtime for the newest valid state of a file and of those that it names. */
function renewing(properties: ClientProperties, first: ClientRuntime, build: Build): () => ClientRuntime {
  let [runtime, known] = [first, stateOf(properties)];
  return () => {
    try {
      const now = properties.reread() ?? properties;
      const state = stateOf(now);
      if (state !== known && IDENTITY.every((name) => now.get(name) === properties.get(name)))
        [runtime, known] = [build(now), state];
    } catch (error) {
      // The file may be half written. If the previous login no longer works, its refusal is reported.
      if (!(error instanceof Failure)) throw error;
    }
    return runtime;
  };
}

function stateOf(properties: ClientProperties): string {
  const changeTimeOf = (path: string): number => {
    try {
      return statSync(path).ctimeMs;
    } catch {
      // Building the runtime reports a file that it needs.
      return 0;
    }
  };
  const paths = [...properties].flatMap(([name, value]) =>
    name.endsWith(".location") ? value : [...value.matchAll(/\$\{\w+:([^:}]+):/g)].map(([, path]) => path),
  );
  return JSON.stringify([[...properties], paths.map(changeTimeOf)]);
}

/** A network that notices when the brokers keep refusing its logins. */
class RefusalWatch implements Network {
  private readonly runtime: ClientRuntime;
  private readonly onRefused: (failure: Failure) => void;
  private readonly brokers = new Map<string, Address>();
  /** Time of the first refusal since a login was accepted or all brokers were tried, in ms; null if there is none. */
  private refusedMs: number | null = null;

  constructor(runtime: ClientRuntime, onRefused: (failure: Failure) => void) {
    this.runtime = runtime;
    this.onRefused = onRefused;
  }

  listen(...args: Parameters<Network["listen"]>): ReturnType<Network["listen"]> {
    return this.runtime.network.listen(...args);
  }

  connect(host: string, port: number, handler: ConnectionHandler): ReturnType<Network["connect"]> {
    this.brokers.set(`${host}:${port}`, { host, port });
    let isAccepted = false;
    return this.runtime.network.connect(host, port, {
      onOpen: () => handler.onOpen(),
      onDrain: () => handler.onDrain(),
      onData: (bytes) => {
        // With TLS 1.3, a connection opens before the broker has judged its certificate.
        if (!isAccepted) this.refusedMs = null;
        isAccepted = true;
        handler.onData(bytes);
      },
      onClose: (error) => {
        this.onClosed(error);
        handler.onClose(error);
      },
    });
  }

  private onClosed(error: NetworkError | null): void {
    if (error === null || !isRefusal(error.code)) return;
    const nowMs = this.runtime.monotonicNs() / 1e6;
    this.refusedMs ??= nowMs;
    if (nowMs < this.refusedMs + (this.runtime.timeouts?.totalMs ?? TOTAL_MS)) return;
    this.refusedMs = null;
    void this.decide();
  }

  /** Tries all brokers once more, because one of them may be misconfigured while the old connections to others work. */
  private async decide(): Promise<void> {
    const links = [...this.brokers.values()].map((each) => new BrokerLink(each, TOTAL_MS / 6, undefined, this.runtime));
    const results = await Promise.allSettled(links.map(({ opened }) => opened));
    const codes = links.map(({ endCode }) => endCode ?? "");
    for (const link of links) link.close();
    const reasons = results.flatMap((each, at) =>
      each.status === "rejected" && isRefusal(codes[at]) ? each.reason : [],
    );
    if (reasons.length > 0 && results.every(({ status }) => status === "rejected"))
      this.onRefused(unreachableFailure(reasons, codes));
  }
}
