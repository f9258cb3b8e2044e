import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { Exposition } from "./exposition.ts";
import { visibleSeries } from "./visible-series.ts";

/** Returns the samples' lines that a user gets who may describe these resources. */
async function visible(exposition: Exposition, ...resources: string[]): Promise<string[]> {
  const chunks = await visibleSeries([Buffer.from(exposition.take())], ({ type, name }) =>
    resources.includes(name === null ? type : `${type} ${name}`),
  );
  return Buffer.concat(chunks)
    .toString()
    .split("\n")
    .filter((line) => /^\w/.test(line));
}

test("a series needs a right on each resource that it names, and otherwise on the cluster", async () => {
  const all = (): Exposition => {
    const into = new Exposition();
    into.customFamily("disk", "gauge", "Disk.").sample(1, { directory: "/a" });
    into.customFamily("lag", "gauge", "Lag.").sample(2, { consumergroup: "g", topic: "t" }).sample(3, { topic: "t" });
    return into.customFamily("kafka_client_sent", "gauge", "Pushed.").sample(4, { client_id: "c", topic: "t" });
  };
  const values = async (...resources: string[]) =>
    (await visible(all(), ...resources)).map((line) => line.at(-1)).join("");
  assert.equal(await values(), "");
  assert.equal(await values("cluster"), "1");
  assert.equal(await values("topic t"), "3");
  assert.equal(await values("topic t", "group g"), "23");
  assert.equal(await values("cluster", "topic t", "group g"), "1234");
});

test("no character in a group's name lets it pass as another", async () => {
  const random = new SeededRandom(1);
  const pieces = ["a", "n", '"', "\\", "\n", "\r", ",", "}", "é", ' topic="', "#"];
  const draw = (): string =>
    Array.from({ length: 1 + random.below(6) }, () => pieces[random.below(pieces.length)]).join("");
  for (let round = 0; round < 300; round++) {
    const [own, other] = [draw(), draw()];
    const into = new Exposition().customFamily("members", "gauge", "Members.");
    into.sample(1, { consumergroup: own }).sample(2, { consumergroup: other });
    const values = (await visible(into, `group ${own}`)).map((line) => line.at(-1));
    assert.deepEqual(values, own === other ? ["1", "2"] : ["1"], JSON.stringify([own, other]));
  }
});
