// What the services' scripts set up in a cluster.

import { listedTopics } from "../seed/listed-topics.ts";
import type { SeedTopic } from "../seed/seed-file.ts";
import { hasKafkaImage } from "./brokers.ts";
import type { Service } from "./services.ts";
import { type Effect, effectOf, showCommand, splitAddresses } from "./step-effects.ts";

const FOR_KAFKA = /\b(kafka-(topics|configs|acls|[\w-]*producer)|rpk|k(afka)?cat)\b|\/subjects\/|topic/i;

export class Setup {
  readonly topics: SeedTopic[] = [];
  readonly users: Map<string, string> = new Map();
  /** Commands of Kafka's tools, to run after the topics exist. */
  readonly tools: { readonly service: string; readonly words: readonly string[] }[] = [];
  private readonly brokers: number;

  constructor(brokers: number) {
    this.brokers = brokers;
  }

  /** Returns sentences about the parts of the effect that are left out. */
  add(service: string, { topics = [], users = [], tool }: Effect): string[] {
    for (const [name, password, mechanism] of users) {
      if (mechanism === undefined || (this.users.get(name) ?? password) === password) this.users.set(name, password);
      else
        this.tools.push({
          service,
          words: ["kafka-configs", "--alter", "--user", name, "--add-config", `${mechanism}=[password=${password}]`],
        });
    }
    // Scripts delete topics to start from an empty cluster, which this one is.
    if (tool?.[0] === "kafka-topics" && tool.includes("--delete")) {
      const at = this.topics.findIndex(({ name }) => tool.includes(name) || tool.includes(`--topic=${name}`));
      if (at >= 0) this.topics.splice(at, 1);
    } else if (tool !== undefined) this.tools.push({ service, words: tool });
    return topics.flatMap((topic) => {
      if ((topic.replicationFactor ?? 1) > this.brokers)
        return `the topic ${topic.name} is not created, because it needs ${topic.replicationFactor} brokers`;
      if (!this.topics.some(({ name }) => name === topic.name)) this.topics.push(topic);
      return [];
    });
  }
}

/**
 * Adds the effects of a service to the setup that `setupAt` returns for their addresses. Returns sentences about all
 * that is left out, unless the service has nothing to do with Kafka.
 */
export function readSetup(
  service: Service,
  isBroker: boolean,
  setupAt: (addresses: string) => Setup | undefined,
): string[] {
  const { name, environment, before, after } = service;
  const notes: string[] = [];
  const topics = listedTopics(environment);
  if (topics.length > 0) {
    const setup = setupAt(isBroker ? "" : (environment.KAFKA_ZOOKEEPER_CONNECT ?? ""));
    notes.push(
      ...(setup?.add(name, { topics }) ?? ["KAFKA_CREATE_TOPICS is not applied, because its cluster is not clear"]),
    );
  }
  const [, user, password] = /^([^:]+):([^:]+)/.exec(environment.RP_BOOTSTRAP_USER ?? "") ?? [];
  if (user !== undefined) setupAt("")?.add(name, { users: [[user, password]] });
  for (const each of [...before, service, ...after]) notes.push(...readSteps(each, isBroker, setupAt));
  return [...new Set(notes)].map((text) => `${name}: ${text}.`);
}

function readSteps(service: Service, isBroker: boolean, setupAt: (addresses: string) => Setup | undefined): string[] {
  const { name, steps } = service;
  const isKafka = isBroker || hasKafkaImage(service);
  const notes = isKafka ? [...service.unread] : [];
  for (const step of isKafka || steps.some(({ words }) => FOR_KAFKA.test(words.join(" "))) ? steps : []) {
    const [effect, command] = [effectOf(step), showCommand(step.words)];
    if (typeof effect === "string") notes.push(`not run: ${command}${effect && `, because ${effect}`}`);
    else if (Object.keys(effect).length > 0) {
      const setup = setupAt(splitAddresses(step).addresses);
      notes.push(
        ...(setup?.add(name, effect) ?? [`not run: ${command}, because its cluster is not clear or not started`]),
      );
      if (setup && step.isConditional) notes.push(`applied without checking whether the script gets there: ${command}`);
    }
  }
  return notes;
}
