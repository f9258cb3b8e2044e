import assert from "node:assert/strict";
import { test } from "node:test";
import { AclOperation, AclPattern, AclPermission, AclResource } from "../../metadata/acls.ts";
import { testUuid } from "../../metadata/controller.test.support.ts";
import { imageFromSnapshot } from "../../metadata/snapshot.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { authorizerWith } from "../../security/authorizer.test.support.ts";
import type { NodeContents } from "./node-contents.ts";
import { withStoredTopics } from "./stored-topics.ts";

function topic(name: string, at: number): MetadataRecord {
  return { kind: "TopicRecord", version: 0, value: { name, topicId: testUuid("topic", at) } };
}

function read(resourceName: string, permissionType: number): MetadataRecord {
  const resource = { resourceType: AclResource.topic, resourceName, patternType: AclPattern.literal };
  const entry = { principal: "User:intern", host: "*", operation: AclOperation.read, permissionType };
  return {
    kind: "AccessControlEntryRecord",
    version: 0,
    value: { id: testUuid("acl", permissionType), ...resource, ...entry },
  };
}

test("a topic from the store stays closed to a user whose denial the survivor had missed", () => {
  const known = [topic("news", 1), read("*", AclPermission.allow)];
  const missed = [topic("wages", 2), topic("menu", 3), read("wages", AclPermission.deny)];
  const own = { knownEpoch: 1, metadata: { image: imageFromSnapshot(known, 10, 1) } } as NodeContents;
  const newest = imageFromSnapshot([...known, ...missed], 20, 1);
  const { survivor, closed } = withStoredTopics(own, { newest, superseded: [], topicIds: new Set(), indexId: null });
  const authorizer = authorizerWith([...survivor.metadata.image.acls.values()]);
  const intern = { principal: { type: "User", name: "intern" }, host: "10.0.0.1" };
  const mayRead = (name: string): boolean => authorizer.allows(intern, AclOperation.read, AclResource.topic, name);
  assert.deepEqual([["news", "wages", "menu"].filter(mayRead), closed], [["news", "menu"], ["wages"]]);
});
