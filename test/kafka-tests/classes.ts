// Finds the test classes that start a cluster, by reading the class files in Apache Kafka's test jars.
import { join } from "node:path";
import { readZip } from "../conformance/zip.ts";
import type { Release } from "./releases.ts";

/** A class starts a cluster if it or a superclass mentions one of Kafka's test kits. */
const TEST_KITS = /api\/Cluster(Test|Template)|KafkaClusterTestKit|QuorumTestHarness|Embedded(KafkaCluster|Connect)/;
/** Superclasses without tests, which are not declared abstract. */
const BASES = ["kafka/api/AbstractAuthorizerIntegrationTest", "kafka/server/BaseFetchRequestTest"];
const ABSTRACT = 0x400;

/** Bytes after the tag of each constant that has a fixed size (The Java Virtual Machine Specification, 4.4). */
const CONSTANT_BYTES = [0, 0, 0, 4, 4, 8, 8, 2, 2, 4, 4, 4, 4, 0, 0, 3, 2, 4, 4, 2, 2];
const UTF8 = 1;

interface ClassFile {
  readonly superclass: string;
  readonly isAbstract: boolean;
  readonly hasTestKit: boolean;
  readonly bytes: number;
}

/** Returns the full names of the release's test classes that start a cluster, the largest first. */
export function clusterClasses({ suites, version }: Release, jars: string): string[] {
  const files = new Map<string, ClassFile>();
  for (const suite of suites) {
    for (const [path, bytes] of readZip(join(jars, `${suite}-${version}-test.jar`), "", ".class"))
      files.set(path.replace(/\.class$/, ""), readClass(bytes));
  }
  const lineage = (name: string): ClassFile[] => {
    const file = files.get(name);
    return file === undefined ? [] : [file, ...lineage(file.superclass)];
  };
  const sizeOf = (name: string) => lineage(name).reduce((sum, { bytes }) => sum + bytes, 0);
  return [...files]
    .filter(([name, file]) => name.endsWith("Test") && !file.isAbstract && !BASES.includes(name))
    .map(([name]) => name)
    .filter((name) => lineage(name).some(({ hasTestKit }) => hasTestKit))
    .sort((a, b) => sizeOf(b) - sizeOf(a) || (a < b ? -1 : 1))
    .map((name) => name.replaceAll("/", "."));
}

function readClass(bytes: Buffer): ClassFile {
  const positions = [0];
  let at = 10;
  while (positions.length < bytes.readUInt16BE(8)) {
    const tag = bytes[at++];
    positions.push(at);
    // A long or a double counts as two constants.
    if (CONSTANT_BYTES[tag] === 8) positions.push(at);
    at += tag === UTF8 ? 2 + bytes.readUInt16BE(at) : CONSTANT_BYTES[tag];
  }
  const follow = (reference: number) => positions[bytes.readUInt16BE(reference)];
  const name = follow(follow(at + 4));
  return {
    superclass: bytes.toString("utf8", name + 2, name + 2 + bytes.readUInt16BE(name)),
    isAbstract: (bytes.readUInt16BE(at) & ABSTRACT) !== 0,
    hasTestKit: TEST_KITS.test(bytes.toString("latin1", 0, at)),
    bytes: bytes.length,
  };
}
