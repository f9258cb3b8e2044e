import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { fetchVersions } from "../../src/admin/broker-versions.js";
import { commandTests } from "../support/command-tests.js";
import { RECORDED_API_VERSIONS } from "../support/recorded-api-versions.js";
import { routeTests } from "../support/route-tests.js";
import { KafkaNode, kafkaSkipReason, type Release } from "./kafka-node.js";

/** Declares the tests of the commands and the console's routes on one release of Apache Kafka. */
export function releaseTests(release: Release): void {
  const skip = kafkaSkipReason();
  for (const hasAuthorizer of [false, true]) {
    describe(`Apache Kafka ${release} ${hasAuthorizer ? "with" : "without"} an authorizer`, { skip }, () => {
      const node = new KafkaNode();
      before(() => node.start(release, hasAuthorizer));
      after(() => node.stop());

      const traits = { release, brokers: 1, hasAuthorizer };
      commandTests(() => node.target, traits);
      routeTests(() => node.target, traits);

      if (release !== "4.3" && !hasAuthorizer)
        test("the recorded API versions are those of this release", async () => {
          const { apis } = await fetchVersions(await node.target.admin.any());
          assert.equal(apis.map(({ key, max }) => `${key}:${max}`).join(" "), RECORDED_API_VERSIONS[release]);
        });
    });
  }
}
