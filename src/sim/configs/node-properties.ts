import { brokerDefinitions } from "../../core/config/catalogue.ts";
import type { Scenario } from "../scenario.ts";
import { overridesOf, type Properties } from "./overrides.ts";

/** The configs of docs/guide/three-machines.md, apart from ids, addresses and security. */
const GUIDE: Properties = { "default.replication.factor": "3", "min.insync.replicas": "2" };

/** The simulator's clients do not log in. */
const AUTHORIZER: Properties = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS;User:node",
};

const LOGINS: Properties = {
  "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
  "sasl.enabled.mechanisms": "PLAIN",
  "sasl.mechanism.controller.protocol": "PLAIN",
  "listener.name.controller.plain.sasl.jaas.config":
    'org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="secret" user_node="secret";',
  "connections.max.reauth.ms": "20000",
};

function tlsProperties({ hasLogins }: Scenario): Properties {
  return {
    "inter.broker.listener.name": "REPLICATION",
    "listener.security.protocol.map": `PLAINTEXT:PLAINTEXT,REPLICATION:SSL,CONTROLLER:${hasLogins ? "SASL_SSL" : "SSL"}`,
  };
}

/** Returns the properties that all nodes of a scenario have: the guide's, their security, and the overrides. */
export function nodePropertiesOf(scenario: Scenario): Properties {
  return {
    ...GUIDE,
    ...((scenario.hasAuthorizer || scenario.hasServeDefaults) && AUTHORIZER),
    ...(scenario.hasLogins && LOGINS),
    ...(scenario.hasTls && tlsProperties(scenario)),
    ...overridesOf(scenario),
    ...scenario.properties,
  };
}

/** Returns the number of partitions of `__consumer_offsets`. */
export function offsetsPartitionsOf(scenario: Scenario): number {
  const name = "offsets.topic.num.partitions";
  return Number(nodePropertiesOf(scenario)[name] ?? brokerDefinitions.get(name)?.defaultValue);
}
