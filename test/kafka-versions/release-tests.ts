import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { describeQuotas } from "../../src/admin/access/quotas.ts";
import { fetchVersions } from "../../src/admin/client/broker-versions.ts";
import { until } from "../support/cluster.ts";
import { commandTests } from "../support/command-tests.ts";
import { RECORDED_API_VERSIONS } from "../support/recorded-api-versions.ts";
import { routeTests } from "../support/route-tests.ts";
import { KafkaNode, kafkaSkipReason, type Release } from "./kafka-node.ts";

/** Declares the tests of the commands and the console's routes on one release of Apache Kafka. */
export function releaseTests(release: Release): void {
  const skip = kafkaSkipReason(release);
  for (const hasAuthorizer of [false, true]) {
    describe(`Apache Kafka ${release} ${hasAuthorizer ? "with" : "without"} an authorizer`, { skip }, () => {
      const node = new KafkaNode();
      before(() => node.start(release, hasAuthorizer));
      after(() => node.stop());

      const traits = { release, brokers: 1, hasAuthorizer };
      commandTests(() => node.target, traits);
      routeTests(() => node.target, traits);

      if (!hasAuthorizer)
        test("commands wait for a byte rate, and reject a change that would wait too long", async () => {
          const { target } = node;
          await target.run("topic create limited:1:1");
          await target.run("quota set --client-id holdfast-cli producer_byte_rate=20000 controller_mutation_rate=0.01");
          await until("the quotas apply", 30_000, async () => (await describeQuotas(target.admin)).quotas.length > 0);
          const { stderr } = await target.run("produce limited", `${"x".repeat(999)}\n`.repeat(400));
          assert.match(stderr, /^(Throttled by .* Produce requests exceed a quota.*\n)+400 records acknowledged/);
          assert.equal((await target.run("topic create first:3:1")).code, 0);
          assert.match((await target.run("topic create second")).text, /exceeds its controller_mutation_rate/);
        });

      if ((release === "2.8" || release === "3.9") && !hasAuthorizer)
        test("the recorded API versions are those of this release", async () => {
          const { apis } = await fetchVersions(await node.target.admin.any());
          assert.equal(apis.map(({ key, max }) => `${key}:${max}`).join(" "), RECORDED_API_VERSIONS[release]);
        });
    });
  }
}
