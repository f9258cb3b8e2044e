// Faults that only a real network has.
import { setTimeout as pause } from "node:timers/promises";
import { topicExists } from "../../src/admin/lookups.ts";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { activeController, ledBy, placeReplicas } from "../replicas.ts";
import { untilProgress, untilWrites } from "../round.ts";
import { PORTS } from "../sites/deployment.ts";
import { setKernelOption } from "../sites/isolation.ts";
import type { Machine } from "../sites/machine.ts";
import { NamespaceSite } from "../sites/namespace-site.ts";
import { bothWays, delay, fill, filter, flow, narrow } from "../sites/router.ts";
import type { Disturbance } from "../sites/site.ts";
import type { Testbed } from "../testbed.ts";
import { BROKER_DOWN, signsOf } from "../watch/signs.ts";
import type { Fault, Injection } from "./fault.ts";
import { withSameLeaders } from "./saturation.ts";

const MAX_PACKET_BYTES = 1400;
const NARROW_KILOBITS = 1000;
const FULL_KILOBITS = 10_000;
/** Shorter than a broker's timeout for a TLS handshake. */
const FORGET_SECONDS = 8;
const LINUX_FORGET_SECONDS = 432_000;
/** Longer than `request.timeout.ms`. */
const LONG_CUT_SECONDS = 33;
/** Time after that cut within which Linux repeats what was sent at its start. */
const RETRANSMISSION_SECONDS = 25;

const LINK = { reach: "victim", needs: ["namespaces"] } as const;
const STEPS_ASIDE = { during: signsOf("broker-missing", "link-broken") };

function siteOf({ site }: Testbed): NamespaceSite {
  if (site instanceof NamespaceSite) return site;
  throw new Error("This fault needs namespaces.");
}

type Cause = (node: Machine, peers: Machine[]) => Promise<Disturbance>;

/** Returns the `inject` function of a fault of the victim's links. `act` is followed by the victim's name. */
function onLinks(act: string, outcome: "out" | "in sync" | "stops clients", cause: Cause): Fault["inject"] {
  return async (bed, victim) => {
    const site = siteOf(bed);
    const node = site.node(victim);
    const heal = await bed.untilHit(
      await cause(
        node,
        site.nodes.filter((each) => each !== node),
      ),
    );
    const out = outcome === "out" ? [victim] : [];
    return { effect: `${act} broker ${victim}`, out, stopsClients: outcome === "stops clients", heal };
  };
}

function blockPort(port: number): Cause {
  return (node) => filter([`ip daddr ${node.subnet} tcp dport ${port}`], "drop", "postrouting");
}

/** Creates a topic and then kills the victim, because both need connections that were idle or did not exist. */
async function failOver(bed: Testbed, victim: number, disturbance: Disturbance, act: string): Promise<Injection> {
  const spec = parseTopicSpec("new-topic:3:3");
  const [heal] = await Promise.all([
    bed.untilHit(disturbance),
    bed.query("a new topic", async (admin) => {
      if (!(await topicExists(admin, spec.name))) await createTopic(admin, spec, {}, false);
    }),
  ]);
  await untilProgress(bed);
  await bed.broker(victim).kill();
  return {
    effect: `${act}, created a topic, and killed broker ${victim}`,
    out: [victim],
    heal: () => heal().then(() => bed.broker(victim).start()),
  };
}

function nameOutage(mode: "fail" | "hang"): Fault {
  return {
    ...LINK,
    name: `names-${mode}`,
    description: `all nodes' lookups ${mode}; then a topic is created, and a node is killed`,
    noticed: { during: BROKER_DOWN },
    inject: (bed, victim) =>
      failOver(bed, victim, siteOf(bed).names.breakDown(mode), `made the nodes' lookups ${mode}`),
  };
}

const FORGOTTEN_CONNECTIONS: Fault = {
  ...LINK,
  name: "forgotten-connections",
  description: `a firewall forgets connections after ${FORGET_SECONDS} idle seconds; then as in names-fail`,
  noticed: { during: BROKER_DOWN },
  prepare(bed) {
    const timeout = "netfilter/nf_conntrack_tcp_timeout_established";
    setKernelOption(timeout, FORGET_SECONDS);
    // Linux would otherwise adopt a connection that it has forgotten.
    setKernelOption("netfilter/nf_conntrack_tcp_loose", 0);
    bed.cleanUps.push(() => setKernelOption(timeout, LINUX_FORGET_SECONDS));
  },
  async inject(bed, victim) {
    const { nodes } = siteOf(bed);
    // The nodes should leave nothing to forget, so an idle connection shows that the firewall works.
    const idle = await nodes[0].startEcho(nodes[1].address, PORTS.replication);
    bed.cleanUps.push(() => idle.kill("SIGKILL"));
    const firewall = await filter([`${flow(nodes, nodes)} ct state invalid`]);
    const heal = await bed.untilHit(firewall);
    return failOver(bed, victim, { ...firewall, heal }, "forgot idle connections");
  },
};

const NEW_ADDRESS: Fault = {
  ...LINK,
  name: "new-address",
  description: "a node vanishes without closing its connections, and returns at another address",
  noticed: { during: BROKER_DOWN },
  async inject(bed, victim) {
    const site = siteOf(bed);
    await site.node(victim).move();
    await bed.broker(victim).kill();
    const heal = (): Promise<void> => {
      site.publish(victim);
      return bed.broker(victim).start();
    };
    return { effect: `moved broker ${victim} to ${site.node(victim).address}`, out: [victim], heal };
  },
};

const LONG_CUT: Fault = {
  ...LINK,
  name: "long-cut",
  description: `the transactions' coordinator loses its link to one leader for ${LONG_CUT_SECONDS} s`,
  noticed: { during: signsOf("link-broken") },
  async inject(bed, victim) {
    const site = siteOf(bed);
    const controller = await activeController(bed);
    const [leader] = ledBy(victim).filter((id) => id !== victim && id !== controller);
    await placeReplicas(bed, () => ledBy(victim), ["__transaction_state"]);
    await untilWrites(bed);
    const heal = await bed.untilHit(await filter(bothWays([site.node(victim)], [site.node(leader)])));
    await pause(LONG_CUT_SECONDS * 1000);
    await heal();
    await pause(RETRANSMISSION_SECONDS * 1000);
    return { effect: `cut the link between brokers ${victim} and ${leader}`, out: [], culprits: [victim, leader] };
  },
};

export const LINK_FAULTS: readonly Fault[] = [
  LONG_CUT,
  {
    ...LINK,
    name: "reset",
    description: "a firewall responds with resets between a node and the others",
    noticed: { during: signsOf("broker-missing", "cut-off") },
    inject: onLinks("reset the nodes' connections with", "out", (node, peers) =>
      filter(bothWays([node], peers, "ip protocol tcp"), "reject with tcp reset"),
    ),
  },
  {
    ...LINK,
    name: "replication-port",
    description: "nothing reaches a node's replication port",
    noticed: STEPS_ASIDE,
    inject: onLinks("blocked the replication port of", "out", blockPort(PORTS.replication)),
  },
  {
    ...LINK,
    name: "controller-port",
    description: "nothing reaches a node's controller port",
    noticed: { during: signsOf("link-broken") },
    inject: onLinks("blocked the controller port of", "in sync", blockPort(PORTS.controller)),
  },
  {
    ...LINK,
    name: "client-port",
    description: "nothing reaches a node's client port, which only has to be reported",
    // No node connects to that port, so the metrics cannot show it.
    noticed: { during: { status: ["broker-unreachable"], alerts: [] } },
    inject: onLinks("blocked the client port of", "stops clients", blockPort(PORTS.client)),
  },
  {
    ...LINK,
    name: "large-packets",
    description: `packets above ${MAX_PACKET_BYTES} bytes vanish between a node and the others`,
    noticed: { during: signsOf("broker-missing") },
    topicConfigs: { "internal.segment.bytes": String(4 * 2 ** 20) },
    prepare({ load }) {
      load.paddingBytes = MAX_PACKET_BYTES;
    },
    inject: onLinks("dropped large packets between the other nodes and", "out", (node, peers) =>
      filter(bothWays([node], peers, `ip length > ${MAX_PACKET_BYTES}`)),
    ),
  },
  {
    ...LINK,
    name: "narrow-link",
    description: `a node's link carries ${NARROW_KILOBITS / 1000} Mbit/s`,
    noticed: { healthyBecause: "the load fits, although its bursts wait" },
    inject: onLinks("narrowed the link of", "in sync", (node) => narrow(node, NARROW_KILOBITS)),
  },
  nameOutage("fail"),
  nameOutage("hang"),
  FORGOTTEN_CONNECTIONS,
  NEW_ADDRESS,
];

function control(name: string, condition: string, cause: Cause): Fault {
  const inject = onLinks(`caused ${condition}, for`, "in sync", cause);
  return {
    ...LINK,
    name,
    description: `${condition}, which must replace no leader`,
    reach: "none",
    noticed: { healthyBecause: "the network is poor, but it works" },
    inject: (bed, ...others) => withSameLeaders(bed, condition, () => inject(bed, ...others)),
  };
}

export const LINK_CONTROLS: readonly Fault[] = [
  control("distance", "200 ms of round trip between all nodes", (node, peers) => delay([node, ...peers], 100)),
  control("packet-loss", "5 % of packet loss to and from the other nodes", (node, peers) =>
    filter(bothWays([node], peers, "numgen random mod 100 < 5")),
  ),
  control("full-link", `a transfer that fills a link of ${FULL_KILOBITS / 1000} Mbit/s`, (node) =>
    fill(node, FULL_KILOBITS),
  ),
];
