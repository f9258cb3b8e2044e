import assert from "node:assert/strict";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, before, test } from "node:test";
import { openPersistentDirectory, release, type SavedClusterState, saveClusterState } from "./data-directory.ts";
import { PowerLosses } from "./faults/power-losses.ts";
import { openSecurity } from "./security/cluster-security.ts";

let directory = "";
before(async () => {
  directory = await mkdtemp(join(tmpdir(), "holdfast-data-directory-"));
});
after(() => rm(directory, { recursive: true, force: true }));

test("cluster.json can be read as UTF-8 or UTF-16 with a byte order mark", async () => {
  const ports = { brokers: [9092], controllers: [19092], http: [29092], console: null, advertised: [] };
  const saved: SavedClusterState = { format: 1, engine: "holdfast", clusterId: "MkU3OEVBNTcwNTJENDM2Qg", ports };
  await saveClusterState(directory, saved);
  const path = join(directory, "cluster.json");
  const text = (await readFile(path, "utf8")).replaceAll("\n", "\r\n");
  for (const encoding of ["utf8", "utf16le"] as const) {
    await writeFile(path, `\uFEFF${text}`, encoding);
    assert.deepEqual((await openPersistentDirectory(directory)).saved, { ...saved, brokerCount: 1 });
    await release(directory);
  }
});

const CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qg";

/** Creates a data directory with these files, by relative path. */
async function directoryWith(files: Readonly<Record<string, string>>): Promise<string> {
  const root = await mkdtemp(join(directory, "data-"));
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(root, name)), { recursive: true });
    await writeFile(join(root, name), text);
  }
  return root;
}

function brokerFiles(id: number, clusterId = CLUSTER_ID): Record<string, string> {
  return {
    [`broker-${id}/meta.properties`]: `version=1\ncluster.id=${clusterId}\nnode.id=${id}\n`,
    [`broker-${id}/holdfast.version`]: "format=1\n",
  };
}

test("a lost cluster.json is rebuilt with all brokers, including one that has lost its directory", async () => {
  const files = { ...brokerFiles(1), ...brokerFiles(2), "logs/broker-3.log": "", "config/broker-1.properties": "" };
  const cases = { "is empty": "\0\0", "is not valid JSON": '{"format":', "is incomplete": "{}", "is missing": null };
  for (const [problem, text] of Object.entries(cases)) {
    const root = await directoryWith(text === null ? files : { ...files, "cluster.json": text });
    const { saved, warning } = await openPersistentDirectory(root);
    await release(root);
    assert.deepEqual(saved, { format: 1, engine: "holdfast", clusterId: CLUSTER_ID, brokerCount: 3, ports: null });
    assert.match(warning ?? "", new RegExp(`cluster.json ${problem}, so it was rebuilt .* ports are chosen again`));
    if (text !== null) assert.equal(await readFile(join(root, "cluster.json.damaged"), "utf8"), text);
  }
});

test("a directory whose first start was interrupted counts as new", async () => {
  const interrupted: Record<string, string>[] = [
    { "cluster.json.tmp": "", "security/security.json": "" },
    { "cluster.json": "", "logs/broker-1.log": "" },
  ];
  for (const files of interrupted) {
    const root = await directoryWith(files);
    assert.equal((await openPersistentDirectory(root)).saved, null);
    await release(root);
  }
});

test("a lost cluster.json is not guessed if the other files do not identify one cluster", async () => {
  const cases: [Record<string, string>, RegExp][] = [
    [{ "cluster.json": "", ...brokerFiles(1), ...brokerFiles(2, "AkU3OEVBNTcwNTJENDM2Qg") }, /different clusters/],
    [{ "cluster.json": "", "broker-1/orders-0/partition.metadata": "" }, /no broker's directory has a cluster id/],
    [{ "cluster.json": '{"name":"another program"}' }, /is incomplete/],
    [{ "config/server.xml": "" }, /do not belong to Holdfast/],
    [{ ...brokerFiles(1), "thesis.txt": "" }, /do not belong to Holdfast/],
  ];
  for (const [files, message] of cases)
    await assert.rejects(openPersistentDirectory(await directoryWith(files)), { message });
});

test("a damaged security.json is replaced with a warning, and the new secrets are kept", async () => {
  const root = await directoryWith({ "security/security.json": "" });
  const warnings: string[] = [];
  const open = () => openSecurity(root, ["localhost"], { isDurable: true, onWarning: (text) => warnings.push(text) });
  assert.deepEqual(await open(), await open());
  assert.equal(warnings.length, 1);
  assert.match(warnings[0], /security\.json is damaged, so the cluster has new certificates and passwords/);
});

test("a data directory remembers which brokers lost power", async () => {
  const root = await directoryWith({});
  const losses = new PowerLosses(root, []);
  await Promise.all([losses.add([1, 2]), losses.add([2])]);
  const reopened = new PowerLosses(root, []);
  assert.deepEqual(
    [1, 2, 3].map((id) => reopened.countOf(id)),
    [1, 2, 0],
  );
});
