import { ClientProperties, readClientProperties } from "../../admin/client/client-file.ts";
import { parseAssignment } from "../../admin/topics/assignments.ts";
import { parseProperties } from "../../core/config/properties.ts";
import { wholeNumber } from "../options.ts";
import { type Arguments, choose, MAX_INT, usage } from "./arguments.ts";

const SECURITY = /^(ssl\.|sasl\.|config\.providers)/;
const COMMON = ["security.protocol", "client.id", "default.api.timeout.ms"];
/** Properties that do not change which records are read or written. */
const TUNING = [
  ...["batch.size", "buffer.memory", "linger.ms", "enable.idempotence", "max.in.flight.requests.per.connection"],
  ...["retries", "retry.backoff.ms", "request.timeout.ms", "delivery.timeout.ms", "metadata.max.age.ms"],
  ...["fetch.min.bytes", "fetch.max.bytes", "fetch.max.wait.ms", "max.partition.fetch.bytes", "max.poll.records"],
  ...["max.poll.interval.ms", "heartbeat.interval.ms", "auto.commit.interval.ms"],
  ...["send.buffer.bytes", "receive.buffer.bytes"],
];

export const CLIENT_HELP = [
  `Client properties: ${COMMON.join(" ")} ssl.* sasl.* config.providers*`,
  `Accepted without effect, because the tools batch and retry in their own way: ${TUNING.join(" ")}`,
];

export class Properties extends ClientProperties {
  /** Returns one of `allowed`; by default, the first. */
  choice<Name extends string>(name: string, allowed: readonly Name[]): Name {
    return choose(name, this.get(name) ?? allowed[0], allowed);
  }

  flag(name: string, fallback = false): boolean {
    return this.has(name) ? this.choice(name, ["true", "false"]) === "true" : fallback;
  }

  count(name: string): number | undefined {
    const value = this.get(name);
    return value === undefined ? undefined : wholeNumber(name, 0, MAX_INT)(value.trim());
  }
}

/**
 * Returns the properties of a file, overridden by `assignments`. Refuses an assignment that is neither common nor in
 * `supported`. Other programs may share the file, so there it refuses only those that are in `unsupported`.
 */
export function clientProperties(
  file: string | undefined,
  assignments: readonly string[] = [],
  supported: readonly string[] = [],
  unsupported: readonly string[] = [],
): Properties {
  const given = file === undefined ? new ClientProperties() : readClientProperties(file);
  const properties = Object.assign(new Properties(given), { source: given.source, lines: given.lines });
  for (const name of unsupported) if (properties.get(name)) refuse(`${name} in ${file}`, supported);
  for (const [name, value] of assignments.map((each) => parseAssignment(each, "--command-property"))) {
    if (!SECURITY.test(name) && ![...supported, ...COMMON, ...TUNING].includes(name)) refuse(name, supported);
    properties.set(name, value);
    properties.lines.delete(name);
  }
  properties.reread = () => given.reread() && clientProperties(file, assignments, supported, unsupported);
  return properties;
}

/** Returns the properties for the format of lines. Refuses those that are not in `supported`. */
export function lineProperties(
  args: Arguments,
  kind: "reader" | "formatter",
  supported: readonly string[],
): Properties {
  const properties = new Properties();
  for (const [name, { value }] of parseProperties(args.file(`${kind}-config`))) properties.set(name, value);
  for (const each of args.all("property", `${kind}-property`)) properties.set(...parseAssignment(each, "--property"));
  for (const name of properties.keys()) if (!supported.includes(name)) refuse(name, supported);
  return properties;
}

function refuse(name: string, supported: readonly string[]): never {
  throw usage(`Unsupported property: ${name}`, `This image supports: ${supported.join(" ")}. See also --help.`);
}
