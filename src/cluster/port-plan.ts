import { createConnection, createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { BLOCK_PORTS, freePorts, reservePorts, takePorts } from "./port-blocks.ts";

/** The ports of a local cluster, indexed by broker. */
export interface ClusterPorts {
  readonly brokers: readonly number[];
  readonly controllers: readonly number[];
  readonly http: readonly number[];
  readonly advertised: readonly (readonly number[])[];
  readonly console: number | null;
}

export interface PortPreferences {
  readonly brokers: number;
  readonly host: string;
  /** A second address on which the client ports should also be free. Ignored if `strict` is set. */
  readonly secondHost?: string | null;
  /** Port of the first broker; the other brokers use the ports after it. */
  readonly port: number;
  readonly consolePort: number | null;
  /** Whether the user set `consolePort`. If so, the console never uses another port. */
  readonly isConsolePortExplicit?: boolean;
  readonly advertised: number;
  readonly any: boolean;
  readonly strict: boolean;
}

const CONTROLLER_PORT_OFFSET = 10_000;
const HTTP_PORT_OFFSET = 20_000;
const ADVERTISED_PORT_OFFSET = 100;
const SHIFT_STEP = 10;
const MAX_SHIFTS = 50;

export interface ChosenPorts {
  readonly ports: ClusterPorts;
  /** The occupied port that forced the brokers onto other ports; null if there is none. */
  readonly conflictingPort: number | null;
  /**
   * The console's preferred port, if it was taken and the console uses another port; null
   * otherwise.
   */
  readonly consoleMovedFrom: number | null;
}

/**
 * Returns the preferred ports if all of them are free. If a broker's port is taken, all ports are
 * shifted up by the smallest multiple of ten that makes them all free. If only the console's port
 * is taken, only the console gets another port.
 */
export async function choosePorts(preferences: PortPreferences): Promise<ChosenPorts> {
  const isConsoleFixed = preferences.isConsolePortExplicit === true && preferences.consolePort !== null;
  if (preferences.any && !isConsoleFixed) {
    return { ports: await reserveAnyPorts(preferences), conflictingPort: null, consoleMovedFrom: null };
  }
  const { ports, conflictingPort } = preferences.any
    ? {
        ports: await reserveAnyPorts({ ...preferences, consolePort: null }, [preferences.consolePort]),
        conflictingPort: null,
      }
    : await chooseBrokerPorts(preferences);
  try {
    const preferred = isConsoleFixed ? preferences.consolePort : ports.console;
    const { port, movedFrom } = await chooseConsolePort(preferences, preferred, ports);
    return { ports: { ...ports, console: port }, conflictingPort, consoleMovedFrom: movedFrom };
  } catch (error) {
    releasePorts({ ...ports, console: null });
    throw error;
  }
}

/**
 * Chooses the brokers' ports. If they are shifted, the console's preferred port is shifted with
 * them.
 */
async function chooseBrokerPorts(
  preferences: PortPreferences,
): Promise<{ ports: ClusterPorts; conflictingPort: number | null }> {
  let conflictingPort: number | null = null;
  for (let shift = 0; shift < MAX_SHIFTS; shift++) {
    const ports = layOut(preferences, shift * SHIFT_STEP);
    if (shift === 0) requireDistinct(ports);
    const brokerPorts = { ...ports, console: null };
    // A console port that the user set is never shifted, so the brokers must not use it.
    if (preferences.isConsolePortExplicit === true && allPorts(brokerPorts).includes(preferences.consolePort ?? 0))
      continue;
    const taken =
      (await findTakenPort(preferences.host, brokerPorts)) ??
      (preferences.strict ? null : await findTakenOnSecondHost(preferences, ports.brokers));
    if (taken === null) {
      await reservePorts(allPorts(brokerPorts));
      return { ports, conflictingPort };
    }
    conflictingPort ??= taken;
    if (preferences.strict)
      throw portTakenFailure(
        taken,
        "Omit --strict-ports to use the next free ports, or choose others with --port and --console-port.",
      );
  }
  throw portTakenFailure(
    conflictingPort ?? preferences.port,
    "Choose other ports with --port and --console-port, or let the system choose with --any-port.",
  );
}

/**
 * Reserves and returns the console's preferred port or, if that port is taken, another free one.
 * Throws instead of falling back if the user chose the port or `strict` is set. `others` are the
 * cluster's other ports.
 */
export async function chooseConsolePort(
  { host, strict, isConsolePortExplicit }: Pick<PortPreferences, "host" | "strict" | "isConsolePortExplicit">,
  preferred: number | null,
  others: ClusterPorts,
): Promise<{ port: number | null; movedFrom: number | null }> {
  if (preferred === null) return { port: null, movedFrom: null };
  const own = allPorts({ ...others, console: null });
  for (let shift = 0; shift < MAX_SHIFTS; shift++) {
    const port = wrappedPort(preferred + shift * SHIFT_STEP);
    if (!own.includes(port) && (await isFree(host, port))) {
      await reservePorts([port]);
      return { port, movedFrom: shift === 0 ? null : preferred };
    }
    if (isConsolePortExplicit === true || strict) break;
  }
  throw portTakenFailure(
    preferred,
    "Stop the program that is using it, or choose another console port with --console-port.",
  );
}

const SAVED_PORT_ADVICE = "The cluster in this data directory requires this port. Stop the program that is using it.";

/**
 * Reserves exactly these ports, because the clients of a persistent cluster already use them.
 * Throws a `Failure` if one of them is taken or equals `consolePort`.
 */
export async function requirePorts(
  host: string,
  ports: ClusterPorts,
  consolePort: number | null = null,
  advice = SAVED_PORT_ADVICE,
): Promise<void> {
  requireDistinct({ ...ports, console: consolePort });
  const taken = await findTakenPort(host, ports);
  if (taken !== null) throw portTakenFailure(taken, advice);
  await reservePorts(allPorts(ports));
}

/** Releases a cluster's ports, so that other clusters can use them. */
export function releasePorts(ports: ClusterPorts): void {
  freePorts(allPorts(ports));
}

/**
 * Returns a cluster's ports, using `brokers` as the client ports and any free ports for the rest.
 */
export async function portsForBrokers(brokers: readonly number[], host: string): Promise<ClusterPorts> {
  const rest = { controllers: [], http: [], advertised: [], console: null };
  await requirePorts(host, { ...rest, brokers }, null, "Stop the program that is using it, or choose other ports.");
  const preferences = {
    brokers: brokers.length,
    host,
    port: 0,
    consolePort: null,
    advertised: 0,
    any: true,
    strict: true,
  };
  const others = await reserveAnyPorts(preferences, brokers);
  freePorts(others.brokers);
  return { ...others, brokers };
}

/** Reserves further ports for each broker. Null stands for any free port. */
export async function reserveFurtherPorts(
  host: string,
  wanted: readonly (readonly (number | null)[])[],
): Promise<number[][]> {
  const fixed = wanted.flat().filter((port) => port !== null);
  const none = { controllers: [], http: [], advertised: [], console: null };
  await requirePorts(host, { ...none, brokers: fixed }, null, "Stop the program that is using it.");
  const free = await takePorts(wanted.flat().length - fixed.length, (port) => isFree(host, port));
  if (free !== null) return wanted.map((ports) => ports.map((port) => port ?? (free.pop() as number)));
  freePorts(fixed);
  throw new Failure(`Could not find free ports from ${BLOCK_PORTS.from} to ${BLOCK_PORTS.to}.`);
}

function portTakenFailure(port: number, advice: string): Failure {
  return new Failure(`Port ${port} is taken.`, advice, ExitCode.portTaken);
}

function layOut(preferences: PortPreferences, shift: number): ClusterPorts {
  const base = preferences.port + shift;
  const row = (first: number): number[] =>
    Array.from({ length: preferences.brokers }, (_, index) => wrappedPort(first + index));
  return {
    brokers: row(base),
    controllers: row(base + CONTROLLER_PORT_OFFSET),
    http: row(base + HTTP_PORT_OFFSET),
    advertised: Array.from({ length: preferences.brokers }, (_, broker) =>
      Array.from({ length: preferences.advertised }, (_, index) =>
        wrappedPort(base + ADVERTISED_PORT_OFFSET * (index + 1) + broker),
      ),
    ),
    console: preferences.consolePort === null ? null : wrappedPort(preferences.consolePort + shift),
  };
}

/** Returns `port`, but wraps numbers above 65535 around to 1024. */
function wrappedPort(port: number): number {
  return port <= 65_535 ? port : 1024 + (port - 65_536);
}

/**
 * Throws a `Failure` if a port is used twice. All ports are shifted by the same amount, so shifting
 * would never make them distinct.
 */
function requireDistinct(ports: ClusterPorts): void {
  const all = allPorts(ports);
  const twice = all.find((port, index) => all.indexOf(port) !== index);
  if (twice === undefined) return;
  const usedBy = twice === ports.console ? "by the console and a broker" : "by two listeners of the brokers";
  const advice = `Choose other ports with --port and --console-port. In addition to ${ports.brokers.join(", ")}, the brokers need ${[...ports.controllers, ...ports.http, ...ports.advertised.flat()].join(", ")}.`;
  throw new Failure(`Port ${twice} is used twice, ${usedBy}.`, advice, ExitCode.usage);
}

function allPorts(ports: ClusterPorts): number[] {
  const all = [...ports.brokers, ...ports.controllers, ...ports.http, ...ports.advertised.flat()];
  return ports.console === null ? all : [...all, ports.console];
}

async function findTakenPort(host: string, ports: ClusterPorts): Promise<number | null> {
  const all = allPorts(ports);
  const free = await Promise.all(all.map((port) => isFree(host, port)));
  const index = free.indexOf(false);
  return index < 0 ? null : all[index];
}

/**
 * Returns the first client port that another program uses on the second address; null if there is
 * none.
 */
export async function findTakenOnSecondHost(
  { secondHost = null }: Pick<PortPreferences, "secondHost">,
  brokers: readonly number[],
) {
  if (secondHost === null) return null;
  const free = await Promise.all(brokers.map((port) => isFree(secondHost, port)));
  const index = free.indexOf(false);
  return index < 0 ? null : brokers[index];
}

async function isFree(host: string, port: number): Promise<boolean> {
  // Only Linux reports an address as taken if another program listens on all addresses.
  if (process.platform !== "linux" && (await acceptsConnections(host, port))) return false;
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "EADDRINUSE" || error.code === "EACCES") resolve(false);
      else reject(new Failure(`Cannot listen on ${host}:${port}: ${error.message}`));
    });
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}

/**
 * Returns whether a program accepts connections at an address. Returns false if connecting takes
 * longer than `limitMs` (0 for no limit).
 */
export function acceptsConnections(host: string, port: number, limitMs = 0): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createConnection({ host, port });
    socket.setTimeout(limitMs, () => {
      socket.destroy();
      resolve(false);
    });
    socket.once("connect", () => {
      socket.destroy();
      resolve(true);
    });
    socket.once("error", () => resolve(false));
  });
}

/** Returns distinct free ports, and reserves them until they are released. */
async function reserveAnyPorts(
  preferences: PortPreferences,
  excluded: readonly (number | null)[] = [],
): Promise<ClusterPorts> {
  const count = preferences.brokers * (3 + preferences.advertised) + (preferences.consolePort === null ? 0 : 1);
  const isFreeHere = async (port: number): Promise<boolean> =>
    !excluded.includes(port) &&
    (await isFree(preferences.host, port)) &&
    (await findTakenOnSecondHost(preferences, [port])) === null;
  const chosen = await takePorts(count, isFreeHere);
  if (chosen === null) {
    const { from, to } = BLOCK_PORTS;
    throw new Failure(`Could not find ${count} free ports from ${from} to ${to}.`, "Choose them with --port.");
  }
  const take = (howMany: number): number[] => chosen.splice(0, howMany);
  return {
    brokers: take(preferences.brokers),
    controllers: take(preferences.brokers),
    http: take(preferences.brokers),
    advertised: Array.from({ length: preferences.brokers }, () => take(preferences.advertised)),
    console: preferences.consolePort === null ? null : take(1)[0],
  };
}

/** Returns the second address that `localhost` may resolve to, or null if this machine lacks it. */
export function ipv6Loopback(): string | null {
  return (
    Object.values(networkInterfaces())
      .flat()
      .find((each) => each?.address === "::1")?.address ?? null
  );
}
