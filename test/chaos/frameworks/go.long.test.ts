import { join } from "node:path";
import { goProgram, toolSkipReason } from "../../support/tools.ts";
import { advises, SERVICES, testSamples } from "../samples.ts";

const skip = toolSkipReason("go", "version");
const BASELINE = { only: ["baseline"] } as const;
const launch = (prefix: string) => async (variant: string) => ({
  command: [await goProgram(join(SERVICES, "go")), prefix + variant],
});

testSamples("kafka-go", skip, launch(""), [
  { variant: "fetch-message" },
  { variant: "read-message", bug: ["send-fails", "lost", advises("kafka-go", "commit-late")] },
  { variant: "default-acks", bug: ["leader-dies", "lost", advises("kafka-go", "acks")] },
  { variant: "cancels-writes", bug: ["busy-stop", "lost", advises("kafka-go", "finish-on-stop")], isInGate: true },
  { variant: "default-balancer", options: { ...BASELINE, key: "one" }, note: advises("kafka-go", "hash-keys") },
]);

testSamples("Watermill", skip, launch("watermill-"), [
  { variant: "router" },
  { variant: "instant-ack", bug: ["kill-after-commit", "lost", advises("watermill", "commit-late")] },
  { variant: "default-acks", bug: ["leader-dies", "lost", advises("watermill", "acks")] },
  {
    variant: "fails-on-invalid",
    options: { patienceMs: 10_000 },
    bug: ["poison", "stalled", advises("watermill", "poison")],
  },
  {
    variant: "default-marshaler",
    options: { ...BASELINE, key: "one", record: Array(8).fill('{"id":{{id}}}') },
    note: advises("watermill", "hash-keys"),
  },
]);
