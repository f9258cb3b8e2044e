import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import {
  brokerDefinitions,
  clientMetricsDefinitions,
  type Definitions,
  dynamicOnlyDefinitions,
  groupDefinitions,
  topicDefinitions,
} from "../../src/core/config/catalogue.ts";
import { ConfigRules } from "../../src/core/config/config-rules.ts";
import type { ConfigDefinition } from "../../src/core/config/definition.ts";
import {
  type DescribedConfig,
  describeBroker,
  describeClientMetrics,
  describeCluster,
  describeGroup,
  describeTopic,
} from "../../src/core/config/describe.ts";
import { nodeConfigFrom, nodeConfigOf } from "../../src/core/config/node-config-from.ts";
import { formatProperties, parseProperties } from "../../src/core/config/properties.ts";
import { brokerSynonyms } from "../../src/core/config/synonyms.ts";
import { canonicalText, parseValue } from "../../src/core/config/values.ts";
import { ConfigResource } from "../../src/core/metadata/image.ts";
import { combined, DESCRIBED, GROUPS, NODES, TOPICS } from "./config-cases.ts";
import { KafkaClasses } from "./kafka-classes.ts";
import { skipReason } from "./kafka-jars.ts";

interface KafkaDefinition {
  readonly name: string;
  readonly type: string;
  readonly hasDefault: boolean;
  readonly default: string | null;
  readonly importance: string;
  readonly internal: boolean;
  readonly mode?: string;
  readonly synonyms?: readonly string[];
  readonly synonym?: string | null;
}

const SCOPES: readonly [string, Definitions][] = [
  ["broker", brokerDefinitions],
  ["topic", topicDefinitions],
  ["group", groupDefinitions],
  ["client-metrics", clientMetricsDefinitions],
];
const DESCRIBE = { keys: null, includeSynonyms: true, includeDocumentation: false };
/**
 * Configs that are missing from Apache Kafka's definitions. Apache Kafka also supports
 * `allow.everyone.if.no.acl.found` and `super.users`, but only its authorizer reads them.
 */
const HOLDFAST_ONLY = /^(holdfast|confluent)\.|^(allow\.everyone\.if\.no\.acl\.found|http\.listeners|super\.users)$/;
/**
 * Configs whose Holdfast default depends on the number of brokers; see
 * src/core/config/defaults.ts.
 */
const OTHER_DEFAULT = ["default.replication.factor", "min.insync.replicas"];
/**
 * Matches the type of configs that name a class. Kafka loads the class, while Holdfast only stores
 * the name.
 */
const CLASSES = /^class$/;

const skip = await skipReason({ java: true });

/** Returns a string that consists of fewer than `bound` random pieces. */
function drawText(random: SeededRandom, pieces: readonly string[], bound: number): string {
  return Array.from({ length: random.below(bound) }, () => random.pick(pieces)).join("");
}

describe("configs behave as in Apache Kafka", { skip }, () => {
  let kafka: KafkaClasses;
  before(() => {
    kafka = new KafkaClasses("Configs.java");
  });
  after(() => kafka.close());

  async function definitionsOf(scope: string): Promise<KafkaDefinition[]> {
    return JSON.parse((await kafka.request("definitions", scope))[0]) as KafkaDefinition[];
  }

  for (const [scope, ours] of SCOPES) {
    test(`${scope}: names, types, defaults, importance and synonyms match Apache Kafka's`, async () => {
      const theirs = await definitionsOf(scope);
      assert.deepEqual(
        [...ours.keys()].filter((name) => !HOLDFAST_ONLY.test(name)).sort(),
        theirs.map((definition) => definition.name).sort(),
      );
      for (const definition of theirs) {
        const own = ours.get(definition.name)!;
        assert.deepEqual(facts(own), kafkaFacts(definition, own), definition.name);
      }
    });

    test(`${scope}: the allowed values match Apache Kafka's`, async () => {
      const differing: string[] = [];
      for (const [name, definition] of ours) {
        if (HOLDFAST_ONLY.test(name) || CLASSES.test(definition.type)) continue;
        // Kafka reads "," as an empty list of throttled replicas.
        const values = candidates(definition).filter(
          (value) => definition.exclusiveItem === undefined || value !== ",",
        );
        const results = await Promise.all(values.map((value) => kafka.request("check", scope, name, value)));
        values.forEach((value, index) => {
          const isValidInKafka = results[index][0] === "ok";
          const isValid = parseValue(definition, value).reason === null;
          if (isValid !== isValidInKafka) differing.push(`${name}=${value}: Kafka returns ${results[index][0]}`);
        });
      }
      assert.deepEqual(differing, []);
    });
  }

  test("names, types and defaults of the dynamic-only broker configs match Apache Kafka's", async () => {
    const theirs = (await definitionsOf("dynamic")).filter((definition) => !brokerDefinitions.has(definition.name));
    assert.deepEqual(
      theirs.map(({ name, type, default: value }) => [name, type.toLowerCase(), value]).sort(),
      [...dynamicOnlyDefinitions.values()].map((own) => [own.name, own.type, own.defaultValue]).sort(),
    );
  });

  test("broker configs have the same synonyms as in Apache Kafka", async () => {
    const names = [
      ...brokerDefinitions.keys(),
      "listener.name.x.ssl.key.password",
      "listener.name.x.plain.sasl.jaas.config",
    ];
    for (const name of names) {
      if (HOLDFAST_ONLY.test(name)) continue;
      assert.deepEqual(brokerSynonyms(name), JSON.parse((await kafka.request("synonyms", name))[0]));
    }
  });

  test("properties files are parsed exactly as java.util.Properties parses them", async () => {
    const texts = [
      "a=1\nb:2\nc 3\n d = 4 \n#e=5\n!f=6\n\n",
      "a=1,\\\n   2,\\\r\n\t3\nb=x\\\\\nc\\ d=e\\=f\\:g\nh",
      "k=\\u0041\\t\\n\\q\\\\x\na\\\\=b\n \\\n  c=d\ne=\\\n\n f=g\n=h",
      "# comment\\\na=1\rb=2\r\nc=\\\n# not a comment\nd=3\\",
      "a=1\na=2\na\\=b=c\n\fx\f=\f1",
    ];
    for (const text of texts) await expectReadAlike(text);
  });

  test("random properties files are parsed exactly as java.util.Properties parses them", async () => {
    const pieces = [..."abé\u00a0\v\ufeff\\\\\n\n\r", "\r\n", ..." \t\f=:#!", "\\u0041", "\\u00E9", "\\u12", "\\n"];
    for (let seed = 1; seed <= 3000; seed++) {
      const random = new SeededRandom(seed);
      const text = drawText(random, pieces, 20);
      // If the last line is only a backslash, Java creates a property with an empty name, so such
      // files are not compared.
      if (!/(^|[\r\n])[ \t\f]*\\(\r\n|\r|\n)?$/.test(text)) await expectReadAlike(text);
    }
  });

  test("Java reads back exactly the properties that Holdfast wrote", async () => {
    const pieces = [..."aéÿ€😀\0\\\n\r \t\f=:#!~\u007f"];
    for (let seed = 1; seed <= 1000; seed++) {
      const random = new SeededRandom(seed);
      const word = () => drawText(random, pieces, 6);
      const properties = { [word()]: word(), [word()]: word() };
      const text = formatProperties(properties);
      assert.match(text, /^[\n -~]*$/);
      assert.deepEqual(await parseWithJava(text), properties, JSON.stringify(properties));
    }
  });

  async function parseWithJava(text: string): Promise<Record<string, string> | null> {
    const [response] = await kafka.request("properties", JSON.stringify(text));
    return response.startsWith("!") ? null : (JSON.parse(response) as Record<string, string>);
  }

  async function expectReadAlike(text: string): Promise<void> {
    const properties = [...parseProperties(text)];
    const theirs = await parseWithJava(text);
    const isBad = properties.some(([, { badEscape }]) => badEscape !== undefined);
    if (isBad) assert.equal(theirs, null, JSON.stringify(text));
    // Java rejects an invalid escape even if a later line sets the same property.
    else if (theirs === null) assert.match(text, /\\u(?![0-9a-f]{4})/i);
    else assert.deepEqual(Object.fromEntries(properties.map(([name, { value }]) => [name, value])), theirs);
  }

  test("Holdfast accepts and rejects the same node configurations as Apache Kafka", async () => {
    const differing: string[] = [];
    for (const properties of NODES) {
      const [theirs] = await kafka.request("node", JSON.stringify(properties));
      const given = new Map(Object.entries(properties).map(([name, value]) => [name, { value, line: 0 }]));
      const { problems, config } = nodeConfigFrom({ properties: given, workingDirectory: "/" });
      const text = problems.map((problem) => problem.message).join(" ");
      // Holdfast may also reject a configuration that it does not support yet, as long as the error
      // message says so.
      if (theirs.startsWith("ok") === (config !== null) || /not supported yet/.test(text)) continue;
      differing.push(`${JSON.stringify(properties)}\n  Kafka: ${theirs}\n  ours: ${text || "ok"}`);
    }
    assert.deepEqual(differing, []);
  });

  for (const [what, given] of Object.entries(DESCRIBED)) {
    test(`DescribeConfigs returns the same configs as Apache Kafka: ${what}`, async () => {
      const overrides = {
        cluster: new Map(Object.entries(given.cluster)),
        broker: new Map(Object.entries(given.broker)),
      };
      const node = nodeConfigOf(given.node);
      const own = new Map(Object.entries(given.own));
      const ours: [number, string, DescribedConfig[]][] = [
        [ConfigResource.topic, "t", describeTopic(own, overrides, node, DESCRIBE)],
        [ConfigResource.broker, "1", describeBroker(overrides, node, DESCRIBE)],
        [ConfigResource.broker, "", describeCluster(overrides.cluster, DESCRIBE)],
        [ConfigResource.group, "g", describeGroup(own, overrides, node, DESCRIBE)],
        [ConfigResource.clientMetrics, "m", describeClientMetrics(own, DESCRIBE)],
      ];
      for (const [type, name, described] of ours) {
        const known = { ...given, own: type === ConfigResource.broker ? {} : configsOfType(type, given.own) };
        const [response] = await kafka.request("describe", String(type), name, JSON.stringify(known));
        assert.ok(response.startsWith("["), response);
        const theirs = JSON.parse(response) as Omit<DescribedConfig, "documentation">[];
        assert.deepEqual(comparable(described), comparable(theirs), `${type} ${name}`);
      }
    });
  }

  test("Holdfast accepts and rejects the same topic and group configs as Apache Kafka", async () => {
    const properties = combined({});
    const rules = new ConfigRules(nodeConfigOf(properties));
    const cases: [string, number, Record<string, string>][] = [
      ...TOPICS.map((each): [string, number, Record<string, string>] => ["topic", ConfigResource.topic, each]),
      ...GROUPS.map((each): [string, number, Record<string, string>] => ["group", ConfigResource.group, each]),
    ];
    const differing: string[] = [];
    for (const [kind, type, configs] of cases) {
      const [theirs] = await kafka.request(kind, JSON.stringify(configs), JSON.stringify(properties));
      const ours = rules.validate(type, "x", new Map(Object.entries(configs)));
      const lacksPhrase = kind === "topic" && ours?.message.includes(theirs.replace("rejected: ", "")) === false;
      if ((theirs === "ok") !== (ours === null) || lacksPhrase)
        differing.push(`${JSON.stringify(configs)}: ${theirs} / ${ours?.message}`);
    }
    assert.deepEqual(differing, []);
  });
});

/**
 * Returns only the configs of the resource's own type, because Kafka would describe the others as
 * unknown.
 */
function configsOfType(type: number, own: Readonly<Record<string, string>>): Record<string, string> {
  const scope = { [ConfigResource.topic]: topicDefinitions, [ConfigResource.group]: groupDefinitions }[type];
  return Object.fromEntries(Object.entries(own).filter(([name]) => (scope ?? clientMetricsDefinitions).has(name)));
}

/**
 * Returns the configs by name, omitting Holdfast-only configs and defaults that differ in Holdfast.
 */
function comparable(configs: readonly Omit<DescribedConfig, "documentation">[]) {
  const found: Record<string, unknown> = {};
  for (const { name, value, readOnly, configSource, isSensitive, configType, synonyms } of configs) {
    if (HOLDFAST_ONLY.test(name) || OTHER_DEFAULT.includes(name)) continue;
    found[name] = { value, readOnly, configSource, isSensitive, configType, synonyms };
  }
  return Object.fromEntries(
    Object.keys(found)
      .sort()
      .map((name) => [name, found[name]]),
  );
}

function facts(own: ConfigDefinition) {
  return {
    type: own.type,
    default:
      OTHER_DEFAULT.includes(own.name) || own.defaultValue === null ? null : canonicalText(own, own.defaultValue),
    required: own.required,
    importance: own.importance,
    internal: own.isInternal,
    mode: own.updateMode,
    synonyms: own.synonyms,
  };
}

function kafkaFacts(kafka: KafkaDefinition, own: ConfigDefinition) {
  return {
    type: kafka.type.toLowerCase(),
    default: OTHER_DEFAULT.includes(own.name) ? null : kafka.default,
    required: !kafka.hasDefault,
    importance: kafka.importance.toLowerCase(),
    internal: kafka.internal,
    mode: kafka.mode ?? "read-only",
    synonyms: kafka.synonyms ?? (kafka.synonym ? [kafka.synonym] : []),
  };
}

/** Returns values at and around the limits of a config, and values of various types. */
function candidates(definition: ConfigDefinition): string[] {
  const values = [
    "",
    "0",
    "-1",
    "1",
    " 7 ",
    "+3",
    "1.5",
    "1e3",
    "true",
    "TRUE",
    "x",
    "2147483648",
    "99999999999999999999",
  ];
  for (const limit of [definition.min, definition.max, definition.alsoAllowed]) {
    if (limit !== undefined) values.push(String(limit - 1), String(limit), String(limit + 1));
  }
  for (const one of definition.oneOf ?? []) values.push(one, one.toLowerCase(), one.toUpperCase());
  if (definition.oneOf !== undefined)
    values.push(definition.oneOf.join(), `${definition.oneOf[0]},${definition.oneOf[0]}`);
  if (definition.type === "list")
    values.push("a,b", "a, b", "a,a", "a,", ",", "1@a:1,2@b:2", "a:1,b:2", "a:1,b", "0:1,1:2", "*", "*,0:1");
  if (definition.patternDescription?.includes("by_duration")) {
    values.push(
      "earliest",
      "LATEST",
      "by_duration:PT1H",
      "by_duration:P1D",
      "by_duration:P1DT",
      "by_duration:P",
      "by_duration:PT1.5S",
      "by_duration:-PT1H",
    );
  }
  return values;
}
