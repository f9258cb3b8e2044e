import type { ReplacedBroker } from "../../cluster/replacement.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { ContainerFiles } from "./container-files.ts";
import type { KafkaConfig, Listener } from "./kafka-config.ts";
import { listenerSecurity } from "./listener-security.ts";

/** These need the cluster's own login, which a snapshot's properties do not have. */
const ACCESS_CONFIG = /^(authorizer\.class\.name|super\.users|allow\.everyone\..*)$/;

export interface OriginalBroker {
  /** The broker's name in messages. */
  readonly name: string;
  readonly config: KafkaConfig;
  /** Null if the broker ran on this machine. */
  readonly files: ContainerFiles | null;
  /** The listeners that tests can reach, the main one first. `hostPort` is null for any free port. */
  readonly listeners: readonly (Listener & { readonly hostPort: number | null })[];
}

export interface Replacement {
  /** The configs that all brokers share. */
  readonly properties: Readonly<Record<string, string>>;
  readonly brokers: readonly ReplacedBroker[];
  /** Passwords for SCRAM, by username. */
  readonly users: ReadonlyMap<string, string>;
  /** Sentences about the listeners that stay closed. */
  readonly notes: readonly string[];
}

/**
 * Decides what carries over from the brokers of one cluster. With `isSecure`, generated certificates and logins replace
 * theirs. Throws a usage `Failure` if a broker's main listener does not carry over.
 */
export function replaceBrokers(originals: readonly OriginalBroker[], isSecure: boolean): Replacement {
  const all = originals.map(({ config }) => config.properties());
  const shared = Object.entries(all[0]).filter(
    ([name, value]) => all.every((each) => each[name] === value) && (isSecure || !ACCESS_CONFIG.test(name)),
  );
  const users = new Map<string, string>();
  const notes: string[] = [];
  const brokers = originals.map(({ name, config, files, listeners }, index): ReplacedBroker => {
    const properties = { ...all[index] };
    const open = listeners.filter((listener, at) => {
      if (isSecure && at === 0) return true;
      const security = isSecure ? "a secured cluster has only one" : listenerSecurity(config, listener, files);
      if (typeof security !== "string") {
        Object.assign(properties, security.properties);
        for (const user of security.users) users.set(...user);
        return true;
      }
      const text = `${name}: the listener with ${listener.protocol} on port ${listener.hostPort ?? listener.port} does not carry over: ${security}.`;
      const advice = "Correct that, or use --secure or the option `secure` for generated certificates and logins.";
      if (at === 0) throw new Failure(text, advice, ExitCode.usage);
      notes.push(text);
      return false;
    });
    return {
      properties,
      listeners: open.map((each) => ({
        name: each.name,
        protocol: isSecure ? "SASL_SSL" : each.protocol,
        port: each.hostPort,
      })),
    };
  });
  return { properties: Object.fromEntries(shared), brokers, users, notes };
}
