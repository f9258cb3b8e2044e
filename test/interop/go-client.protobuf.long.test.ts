import { join } from "node:path";
import { test } from "node:test";
import { testProtobufSerializer } from "../support/protobuf-serializers.ts";
import { withoutProtoc } from "../support/protoc.ts";
import { repositoryRoot } from "../support/repository.ts";
import { goProgram } from "../support/tools.ts";

test("Confluent's Protobuf serializer for Go agrees in both directions", { skip: withoutProtoc }, async () => {
  const program = await goProgram(join(repositoryRoot(), "test", "interop", "go-protobuf"));
  await testProtobufSerializer([program], (sample, mode, isNested) => {
    // This serializer has no editions, and sends a text of its own, which is found only if it is normalized.
    if (sample === "edition" || mode === "lookup") return false;
    // That text has all fields before the nested messages, so it contradicts the serializer's own indexes.
    return mode !== "register" || !isNested || sample === "mapFirst";
  });
});
