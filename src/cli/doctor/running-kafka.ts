import type { Admin } from "../../admin/admin.ts";
import { fetchAnswers, type KafkaAnswers, type Values } from "../../admin/kafka-answers.ts";
import { counted } from "../../core/base/text.ts";
import { brokerDefinitions, topicDefinitions } from "../../core/config/catalogue.ts";
import { isSecret } from "../../core/config/problems.ts";
import { describeUnknownConfig } from "../../core/config/unsupported.ts";
import { KRAFT_VERSION, METADATA_VERSION } from "../../core/metadata/feature-levels.ts";
import {
  checkDefaults,
  checkDynamicConfigs,
  checkFeatures,
  checkResourceConfigs,
  checkScramClients,
  checkStaticConfigs,
} from "./config-checks.ts";
import { finding, located, type MoveFinding } from "./verdict.ts";

const HIDDEN = "[hidden]";

export async function checkRunningKafka(admin: Admin): Promise<MoveFinding[]> {
  return judgeAnswers(await fetchAnswers(admin));
}

export function judgeAnswers({ features, brokers, missingBrokers, topics }: KafkaAnswers): MoveFinding[] {
  const ids = Object.keys(brokers);
  const findings = [
    finding(
      "note",
      "checked",
      `${counted(ids.length, "broker")} and ${counted(Object.keys(topics).length, "topic")}, but no passwords, certificates, records or separate controllers.`,
      "For those, run `holdfast doctor --config FILE` on each node, or use --container.",
    ),
    ...missingBrokers.map((id) =>
      finding("obstacle", "missing broker", `Broker ${id} has replicas, but is not running.`, "Start it first."),
    ),
    ...ids.flatMap((id) => located(`broker ${id}`, judgeBroker(brokers[id], ids.length))),
    ...Object.entries(topics).flatMap(([name, values]) =>
      located(`topic ${name}`, checkResourceConfigs(textsOf(values), topicDefinitions)),
    ),
  ];
  if (findings.some(({ what }) => what === "ZooKeeper mode")) return findings;
  const { [METADATA_VERSION]: metadataVersion = 0, [KRAFT_VERSION]: kraftVersion = 0 } = features;
  const usesScram = Object.values(brokers)
    .flatMap((bySource) => Object.values(bySource).flatMap((values) => Object.entries(values)))
    .some(([name, text]) => name.endsWith("sasl.enabled.mechanisms") && text?.includes("SCRAM"));
  return [
    ...findings,
    ...checkScramClients(metadataVersion, usesScram),
    checkFeatures({ metadataVersion, kraftVersion, finalized: new Map(Object.entries(features)) }),
  ];
}

function judgeBroker(bySource: Record<string, Values>, brokers: number): MoveFinding[] {
  const inFile = textsOf(bySource["server.properties"]);
  // The broker has resolved the references, and hides the providers' classes.
  inFile.delete("config.providers");
  const isUnknown = (name: string): boolean => !brokerDefinitions.has(name) && describeUnknownConfig(name) !== null;
  const visible = [...inFile].filter(([name, text]) => text !== HIDDEN || isUnknown(name));
  const { config, findings } = checkStaticConfigs(
    { properties: new Map(visible.map(([name, value]) => [name, { value, line: 0 }])), workingDirectory: "/" },
    (name) => !isSecret(name) && inFile.get(name) !== HIDDEN,
  );
  if (config === null) return findings;
  const overrides = { cluster: textsOf(bySource["all brokers"]), broker: textsOf(bySource.broker) };
  const defaults = new Map([...textsOf(bySource.default)].filter(([, text]) => text !== HIDDEN));
  return [
    ...findings,
    ...checkDynamicConfigs(overrides, config),
    ...checkDefaults(defaults, overrides, config, brokers),
  ];
}

function textsOf(values: Values = {}): Map<string, string> {
  return new Map(Object.entries(values).map(([name, value]) => [name, value ?? HIDDEN]));
}
