// The faults that the router's kernel injects into the traffic between machines.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { repositoryRoot } from "../../test/support/repository.ts";
import { ROUTER } from "./isolation.ts";
import { type Machine, onRouter, startHelper } from "./machine.ts";
import type { Disturbance } from "./site.ts";

/** Bytes that circle on a full link. They exceed its queues. */
const BULK_BYTES = 2 ** 20;
/** Number of the next table of rules or routes. Linux reserves some routing tables below 256. */
let nextTable = 256;

/** Returns the nftables expression for packets from any of `from` to any of `to`. */
export function flow(from: readonly Machine[], to: readonly Machine[]): string {
  const subnets = (machines: readonly Machine[]): string => `{ ${machines.map(({ subnet }) => subnet).join()} }`;
  return `ip saddr ${subnets(from)} ip daddr ${subnets(to)}`;
}

export function bothWays(a: readonly Machine[], b: readonly Machine[], condition = ""): string[] {
  return [`${flow(a, b)} ${condition}`, `${flow(b, a)} ${condition}`];
}

/** Stops the packets that match any of the expressions. The hook "postrouting" also sees the proof's own packets. */
export async function filter(
  matches: readonly string[],
  verdict: "drop" | "reject with tcp reset" = "drop",
  hook: "forward" | "postrouting" = "forward",
): Promise<Disturbance> {
  const table = `table ip fault${nextTable++}`;
  const rules = matches.map((match) => `${match} counter ${verdict};`).join(" ");
  await onRouter(`nft '${table} { chain rules { type filter hook ${hook} priority 0; ${rules} }; }'`);
  return {
    hasHit: async () => /packets [1-9]/.test(await onRouter(`nft list ${table}`)),
    heal: () => onRouter(`nft delete ${table}`),
  };
}

/** Delays each packet between any two of the machines. */
export async function delay(machines: readonly Machine[], ms: number): Promise<Disturbance> {
  const table = nextTable++;
  const device = `delay${table}`;
  const line = await startHelper("python3", [join(repositoryRoot(), "proof/sites/delay-line.py"), device, String(ms)]);
  const routes = machines.map(({ subnet }) => `ip route add ${subnet} dev ${device} table ${table}`);
  const rules = (verb: string): string[] => machines.map((each) => `ip rule ${verb} iif ${each.device} table ${table}`);
  await onRouter(
    [
      `ip link set ${device} addrgenmode none txqueuelen 10000`,
      `ip link set ${device} up`,
      ...routes,
      ...rules("add"),
    ].join("\n"),
  );
  return {
    hasHit: async () => JSON.parse(await onRouter(`ip -json -stats link show ${device}`))[0].stats64.rx.packets > 0,
    heal: () => onRouter(rules("delete").join("\n")).finally(() => line.kill("SIGKILL")),
  };
}

/** Limits a machine's link in both directions. */
export async function narrow(machine: Machine, kilobits: number): Promise<Disturbance> {
  const onBothEnds = (verb: string, options = ""): Promise<string[]> =>
    Promise.all([
      onRouter(`tc ${verb} dev ${machine.device} root ${options}`),
      machine.run(`tc ${verb} dev eth0 root ${options}`),
    ]);
  await onBothEnds("qdisc add", `tbf rate ${kilobits}kbit burst 4k latency 100ms`);
  return {
    hasHit: async () => (await onBothEnds("-stats qdisc show")).every((text) => /overlimits [1-9]/.test(text)),
    heal: () => onBothEnds("qdisc delete"),
  };
}

/** Like `narrow`, and another program's transfer takes all of the link that it can get. */
export async function fill(machine: Machine, kilobits: number): Promise<Disturbance> {
  const limit = await narrow(machine, kilobits);
  const server = createServer();
  await once(server.listen(0, ROUTER), "listening");
  const { port } = server.address() as AddressInfo;
  const [[socket], echo] = await Promise.all([once(server, "connection"), machine.startEcho(ROUTER, port)]);
  server.close();
  socket.on("data", (bytes: Buffer) => socket.write(bytes)).write(Buffer.alloc(BULK_BYTES));
  return {
    hasHit: () => socket.bytesRead > BULK_BYTES && limit.hasHit(),
    heal() {
      socket.destroy();
      echo.kill("SIGKILL");
      return limit.heal();
    },
  };
}
