// The releases of Apache Kafka whose tests run, and the artifacts that they need.
import type { Artifact } from "../../src/cluster/engines/kafka.ts";

export interface Release {
  readonly version: string;
  /** The artifacts whose tests run. */
  readonly suites: readonly string[];
  /** All jars of the class path. Test jars do not declare their dependencies, so these are listed too. */
  readonly artifacts: readonly Artifact[];
  /** For each class that the harness imports and that this release has elsewhere, its name in this release. */
  readonly moved: ReadonlyMap<string, string>;
}

const CORE = ["kafka_2.13", "kafka-server", "kafka-storage", "kafka-tools"];
const CLIENTS = ["kafka-clients-integration-tests", "kafka-streams-integration-tests"];
export const CONNECT = "connect-runtime";
const LIBRARIES = named("clients", "metadata", "raft", "server-common");
const TEST_KITS = named("test-common-runtime", "test-common-internal-api", "streams-test-utils");

const OTHERS: readonly Artifact[] = [
  ["junit", "junit", "4.13.2"],
  ["org.mockito", "mockito-core", "5.20.0"],
  ["org.hamcrest", "hamcrest", "3.0"],
  ["org.bouncycastle", "bcpkix-jdk18on", "1.80"],
  ["org.apache.logging.log4j", "log4j-slf4j-impl", "2.25.0"],
];

/** The first is the default. The tests of clients and Streams stay at 4.3.1, because we have no artifacts of 4.4.0's. */
export const RELEASES: readonly Release[] = [
  {
    version: "4.4.0",
    suites: [...CORE, CONNECT],
    moved: new Map(),
    artifacts: [
      ...kafka("4.4.0", "", [...CORE, ...LIBRARIES, ...TEST_KITS, "kafka-streams"]),
      ...kafka("4.4.0", "test", [...CORE, ...LIBRARIES, ...named("group-coordinator", "streams")]),
      ...kafka("4.4.0", "test-fixtures", [
        ...LIBRARIES,
        ...named("group-coordinator", "server", "storage", "storage-api", "streams"),
      ]),
      ...["", "test", "test-fixtures"].flatMap((classifier) => kafka("4.4.0", classifier, [CONNECT])),
      ...OTHERS,
      ["no.nav.security", "mock-oauth2-server", "3.0.1"],
    ],
  },
  {
    version: "4.3.1",
    suites: CLIENTS,
    moved: new Map([
      ["org.apache.kafka.storage.internals.log.LogManager", "kafka.log.LogManager"],
      ["org.apache.kafka.server.quota.ClientRequestQuotaManager", "kafka.server.ClientRequestQuotaManager"],
      ["org.apache.kafka.server.quota.QuotaFactory", "kafka.server.QuotaFactory"],
      ["org.apache.kafka.server.quota.ReplicationQuotaManager", "kafka.server.ReplicationQuotaManager"],
    ]),
    artifacts: [
      ...kafka("4.3.1", "", [
        ...CORE,
        ...LIBRARIES,
        ...TEST_KITS,
        ...named("streams", "streams-scala_2.13", "test-common-util"),
      ]),
      ...kafka("4.3.1", "test", [...CORE, ...LIBRARIES, ...CLIENTS, ...named("group-coordinator", "streams")]),
      ["org.junit.jupiter", "junit-jupiter", "5.13.1"],
      ["org.junit.platform", "junit-platform-launcher", "1.13.1"],
      ...OTHERS,
    ],
  },
];

function named(...names: string[]): string[] {
  return names.map((name) => `kafka-${name}`);
}

function kafka(version: string, classifier: string, names: readonly string[]): Artifact[] {
  return names.map((name) => ["org.apache.kafka", name, version, classifier]);
}
