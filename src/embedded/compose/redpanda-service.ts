// Collects the settings of a Redpanda service from its files and its command.
import { parseArgs } from "node:util";
import { parseDocument } from "yaml";
import { type Fields, fieldsOf, listOf } from "./fields.ts";
import type { Service } from "./services.ts";
import { startsServer } from "./step-effects.ts";

const WITH_VALUE = "set node-id seeds kafka-addr advertise-kafka-addr schema-registry-addr config";
/** Options and settings for the process and its other servers. */
const SURROUNDINGS =
  /^(smp|(reserve-|lock-)?memory|overprovisioned|check|mode|unsafe-bypass-fsync|.*log-level|v|verbose|.*rpc.*|developer_mode|data_directory|admin|empty_seed_starts_cluster)$/;

/** Returns the listeners and the seeds under Kafka's names, and the other settings as `redpanda.NAME`. `later` is like --set. */
export function redpandaConfig(service: Service, later: readonly string[]): Record<string, string> {
  const {
    set = [],
    seeds = [],
    "kafka-addr": bound,
    "advertise-kafka-addr": advertised,
    config,
    ...options
  } = redpandaOptions(service);
  const all: Fields = {
    ...yamlAt(service, "/etc/redpanda/.bootstrap.yaml"),
    ...fieldsOf(yamlAt(service, config?.[0] ?? "/etc/redpanda/redpanda.yaml").redpanda),
    ...Object.fromEntries([...set, ...later].map((entry) => entry.replace(/^redpanda\./, "").split(/=(.*)/s, 2))),
    ...Object.fromEntries(
      Object.entries(options).map(([name, value]) => [name === "node-id" ? "node_id" : name, value]),
    ),
  };
  const { kafka_api, advertised_kafka_api, kafka_api_tls, seed_servers, "schema-registry-addr": _, ...settings } = all;
  const [listeners, advertisedListeners] = [addresses(bound, kafka_api), addresses(advertised, advertised_kafka_api)];
  const given: Record<string, string> = {};
  const names = new Set(`${listeners},${advertisedListeners}`.match(/[\w-]+(?=:\/\/)/g) ?? ["PLAINTEXT"]);
  const protocols = [...names].map((name) => {
    const entryIn = (list: unknown): Fields =>
      listOf(list)
        .map(fieldsOf)
        .find((each) => nameOf(each) === name) ?? {};
    const method = entryIn(kafka_api).authentication_method;
    const hasSasl = method === undefined ? String(settings.enable_sasl) === "true" : method === "sasl";
    const tls = entryIn(kafka_api_tls);
    if (hasSasl) settings.sasl_mechanisms ??= "SCRAM";
    if (tls.enabled) Object.assign(given, tlsConfigs(service, name, tls));
    return `${name}:${hasSasl ? "SASL_" : ""}${tls.enabled ? "SSL" : "PLAINTEXT"}`;
  });
  for (const [name, value] of Object.entries(settings))
    if (!SURROUNDINGS.test(name)) given[`redpanda.${name}`] = String(value);
  const seedHosts = listOf(seed_servers).map((each) => fieldsOf(fieldsOf(each).host ?? each).address);
  return {
    ...given,
    listeners,
    "advertised.listeners": advertisedListeners,
    "listener.security.protocol.map": protocols.join(),
    "controller.quorum.bootstrap.servers": [service.name, ...seeds, ...seedHosts].join(),
  };
}

/** Returns the options of `redpanda start`, each with all its values. */
export function redpandaOptions({ steps }: Service): Partial<Record<string, string[]>> {
  const options = Object.fromEntries(
    WITH_VALUE.split(" ").map((name) => [name, { type: "string", multiple: true } as const]),
  );
  const args = (steps.find(startsServer)?.words ?? []).flatMap((word) => word.trim().split(/(?<=^--[\w-]+)\s+/));
  const { values } = parseArgs({ args, options, strict: false });
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, listOf(value).map(String)]));
}

function addresses(option: readonly string[] | undefined, setting: unknown): string {
  if (option !== undefined) return option.join().replace(/(^|,)(?![\w-]+:\/\/)/g, "$1PLAINTEXT://");
  return listOf(setting)
    .map(fieldsOf)
    .map((each) => `${nameOf(each)}://${each.address}:${each.port}`)
    .join();
}

function nameOf({ name }: Fields): string {
  return String(name || "PLAINTEXT");
}

function tlsConfigs({ files }: Service, listener: string, tls: Fields): Record<string, string> {
  const prefix = `listener.name.${listener.toLowerCase()}.ssl`;
  const pem = (store: string, field: string, path: unknown): Record<string, string> => {
    if (path === undefined) return {};
    const file = files.read(String(path));
    const [name, value] = "text" in file ? [field, file.text] : ["location", String(path)];
    return { [`${prefix}.${store}.type`]: "PEM", [`${prefix}.${store}.${name}`]: value };
  };
  return {
    ...pem("keystore", "key", tls.key_file),
    ...pem("keystore", "certificate.chain", tls.cert_file),
    ...pem("truststore", "certificates", tls.truststore_file),
    [`${prefix}.client.auth`]: tls.require_client_auth ? "required" : "none",
  };
}

function yamlAt({ files }: Service, path: string): Fields {
  const file = files.read(path);
  return "text" in file ? fieldsOf(parseDocument(file.text).toJS()) : {};
}
