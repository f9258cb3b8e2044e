import { join } from "node:path";
import { PROGRAMS, testSamples } from "./samples.ts";

const FILE = { output: undefined, outputFile: "ledger.txt" };
const encodedWith = (file: string) => ({ schema: join(PROGRAMS, file), only: ["send-fails"] }) as const;

testSamples(
  "JavaScript",
  false,
  async (variant) => ({ command: [process.execPath, join(PROGRAMS, "billing.mjs"), variant] }),
  [
    { variant: "plain" },
    { variant: "parallel-by-key" },
    { variant: "copies-avro", options: encodedWith("order.avsc") },
    { variant: "copies-protobuf", options: encodedWith("order.proto") },
    { variant: "file", options: FILE, judgedBy: "ids" },
    {
      variant: "file-never-retries",
      options: { ...FILE, patienceMs: 10_000 },
      bug: ["leader-dies", "stalled", /CRASH/],
    },
    { variant: "parallel", bug: ["baseline", "reordered", /Promise\.all/], isInGate: true },
    { variant: "same-offset", bug: ["idle-restart", "duplicated", /plus one/] },
    { variant: "stays-alive", options: { patienceMs: 10_000 }, bug: ["send-fails", "stalled", /CRASH/] },
    { variant: "unfenced", bug: ["zombie", "duplicated", /no group generation/] },
  ],
);
