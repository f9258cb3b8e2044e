import { join } from "node:path";
import { test } from "node:test";
import { testProtobufSerializer } from "../support/protobuf-serializers.ts";
import { withoutProtoc } from "../support/protoc.ts";
import { repositoryRoot } from "../support/repository.ts";
import { npmPackage } from "../support/tools.ts";

test("Confluent's Protobuf serializer for JavaScript agrees in both directions", { skip: withoutProtoc }, async () => {
  const program = join(repositoryRoot(), "test", "interop", "javascript", "protobuf-serializer.mjs");
  await testProtobufSerializer(
    [process.execPath, program, await npmPackage("@confluentinc/schemaregistry@1.10.1")],
    // Unlike protoc, this deserializer does not count map entries.
    (sample, mode) => sample !== "mapFirst" || mode !== "read",
  );
});
