import { goProgram, toolSkipReason } from "../support/tools.ts";
import { testSamples } from "./samples.ts";

testSamples(
  "Go",
  toolSkipReason("go", "version"),
  async (variant) => ({ command: [await goProgram(), "billing", variant] }),
  [
    { variant: "sarama" },
    { variant: "franz" },
    { variant: "sarama-default-acks", bug: ["leader-dies", "lost", /sarama\.WaitForAll/] },
    { variant: "sarama-marks-first", bug: ["kill-after-commit", "lost", /MarkMessage/], isInGate: true },
    { variant: "franz-ignores-sends", bug: ["send-fails", "lost", /FirstErr/] },
  ],
);
