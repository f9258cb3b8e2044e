import { REGISTRY_VARIABLE } from "../../admin/registry/own-registry.ts";
import { DependencyProxy } from "../dependencies/proxy.ts";
import type { Feed } from "../inputs/feed.ts";
import { HttpFeed } from "../inputs/http-feed.ts";
import { LineFeed } from "../inputs/line-feed.ts";
import { TopicFeed } from "../inputs/topic-feed.ts";
import { HttpOutput } from "../outputs/http-output.ts";
import type { Output } from "../outputs/output.ts";
import { polledOutput } from "../outputs/polled-output.ts";
import { TopicOutput } from "../outputs/topic-output.ts";
import { listOf, type Plan } from "../plan/plan.ts";
import { Traffic } from "../traffic/traffic.ts";
import { runShell } from "./shell.ts";
import { Stage } from "./stage.ts";

/** Everything that the program talks to in one run. */
export interface Surroundings {
  readonly stage: Stage;
  readonly traffic: Traffic;
  readonly source: Feed;
  readonly output: Output;
  /** The store that a command or function queries. It is also the output, unless that is a topic. */
  readonly store: Output | null;
  readonly deadLetters: Output | null;
  readonly proxies: readonly DependencyProxy[];
  /** The ids of the current scenario, by which the proxies recognize writes. */
  readonly currentIds: Set<number>;
  /** The environment variables from which the program learns all addresses. */
  readonly variables: Readonly<Record<string, string>>;
}

/** Starts the surroundings and runs the setup command, calls `use`, and stops everything again. */
export async function withSurroundings<T>(plan: Plan, use: (surroundings: Surroundings) => Promise<T>): Promise<T> {
  const { inputs, endpoint, outputTopic, outputHttp, deadLetter } = plan;
  const opened: { close?(): unknown }[] = [];
  const keep = <Part extends { close?(): unknown }>(part: Part): Part => {
    opened.unshift(part);
    return part;
  };
  try {
    const currentIds = new Set<number>();
    const proxies: DependencyProxy[] = [];
    for (const dependency of plan.dependencies) proxies.push(keep(await DependencyProxy.open(dependency, currentIds)));
    const stage = keep(await Stage.open(plan));
    const { bootstrapServers, registryUrl } = stage;
    const cluster = {
      KAFKA_BROKERS: bootstrapServers,
      KAFKA_BOOTSTRAP_SERVERS: bootstrapServers,
      SPRING_KAFKA_BOOTSTRAP_SERVERS: bootstrapServers,
      [REGISTRY_VARIABLE]: registryUrl,
    };
    // The requests of the setup command must not count as the program's.
    if (plan.setup !== undefined) await runShell(plan, "setup", cluster);
    const traffic = new Traffic(inputs, outputTopic);
    stage.cluster.tap.watcher = traffic;

    let source: Feed = inputs.length > 0 ? new TopicFeed(stage, traffic) : new LineFeed();
    if (endpoint !== null) source = keep(await HttpFeed.open(endpoint, listOf(plan.header)));
    const store = plan.hasStore ? polledOutput(plan) : null;
    let output: Output;
    if (outputTopic !== null) output = keep(new TopicOutput(stage, outputTopic));
    else if (outputHttp !== undefined) output = keep(await HttpOutput.open(outputHttp === true ? 0 : outputHttp));
    else output = store ?? polledOutput(plan);
    const deadLetters = deadLetter === undefined ? null : keep(new TopicOutput(stage, deadLetter, true));
    const variables = Object.assign({}, ...[source, output, ...proxies].map((part) => part.variables), cluster);
    return await use({ stage, traffic, source, output, store, deadLetters, proxies, currentIds, variables });
  } finally {
    for (const part of opened) await part.close?.();
  }
}
