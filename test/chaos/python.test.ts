import { join } from "node:path";
import { repositoryRoot } from "../support/repository.ts";
import { pythonClients, pythonPath, pythonSkipReason } from "../support/tools.ts";
import { PROGRAMS, testSamples } from "./samples.ts";

const HTTP = { output: undefined, outputHttp: true } as const;
const FILE = { output: undefined, outputFile: "ledger.txt" };
const DEAD_LETTERS = { deadLetter: "failed-orders" };
const PRODUCER = { input: undefined, output: "orders" };

function scriptOf(variant: string): string[] {
  if (variant.endsWith(".py")) return [join(repositoryRoot(), "examples", "chaos", variant)];
  if (variant.startsWith("buffer")) return [join(PROGRAMS, "buffers.py"), variant];
  return [join(PROGRAMS, ["avro", "protobuf"].includes(variant) ? "registry_billing.py" : "billing.py"), variant];
}

testSamples(
  "Python",
  pythonSkipReason(),
  async (variant) => ({
    command: ["python3", ...scriptOf(variant)],
    env: pythonPath(await pythonClients()),
  }),
  [
    { variant: "corrected.py", isInGate: true },
    { variant: "transactions", options: { transactionalInput: true } },
    { variant: "rewinds" },
    { variant: "commits-rarely", options: { only: ["send-fails"] } },
    { variant: "two-stages", options: { only: ["poison"], seedFile: join(PROGRAMS, "staged.json") } },
    { variant: "avro", options: { schema: join(PROGRAMS, "order.avsc") } },
    { variant: "protobuf", options: { schema: join(PROGRAMS, "order.proto#Order") } },
    { variant: "http", options: HTTP, judgedBy: "ids" },
    {
      variant: "file",
      options: { output: undefined, check: "cat ledger.txt", setup: ": > ledger.txt", expect: "at-least-once" },
    },
    { variant: "producer", options: PRODUCER, judgedBy: "ids" },
    { variant: "buffer", options: DEAD_LETTERS },
    { variant: "buffer-is-cleared", bug: ["rolling-deploy", "lost", /discard only their records/] },
    { variant: "buffer-stops-waiting", bug: ["long-outage", "lost", /flush\(timeout\)/], isInGate: true },
    {
      variant: "buffer-ignores-dead-letters",
      options: DEAD_LETTERS,
      bug: ["dead-letter-fails", "lost", /dead letter was not written/],
      isInGate: true,
    },
    {
      variant: "buffer-ignores-dead-letters",
      options: { ...DEAD_LETTERS, aggregate: true },
      bug: ["dead-letter-fails", "lost", /dead letter was not written/],
      note: /^(?!.*The state in).*never reached "failed-orders"/s,
      isInGate: true,
    },
    { variant: "auto-commit", bug: ["kill-after-commit", "lost", /enable\.auto\.commit=false/] },
    { variant: "random-group", bug: ["idle-restart", "duplicated", /new group id each time/] },
    { variant: "offsets-outside", bug: ["kill-before-commit", "duplicated", /send_offsets_to_transaction/] },
    { variant: "does-not-rewind", bug: ["send-fails", "lost", /seek back to the committed offsets/] },
    { variant: "http-ignores-status", options: HTTP, bug: ["send-fails", "lost", /status of every call/] },
    {
      variant: "file-commits-first",
      options: FILE,
      bug: ["kill-after-commit", "lost", /before the output was stored/],
    },
    { variant: "file-auto-commit", options: FILE, bug: ["kill-after-commit", "lost", /enable\.auto\.commit=false/] },
    {
      variant: "producer-does-not-wait",
      options: { ...PRODUCER, only: ["send-fails", "kill-after-commit"] },
      bug: ["kill-after-commit", "lost", /before they were acknowledged/],
    },
    { variant: "producer-acks-1", options: PRODUCER, bug: ["leader-dies", "lost", /acks=1/] },
  ],
);
