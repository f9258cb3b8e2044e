import { join } from "node:path";
import { npmPackage } from "../../support/tools.ts";
import { advises, SERVICES, testSamples } from "../samples.ts";

const PEERS = [
  ...["common", "core", "platform-express"].map((name) => `@nestjs/${name}@12.9.0`),
  ...["kafkajs@2.2.4", "reflect-metadata@0.2.2", "rxjs@7.8.2"],
];
const HTTP = { input: undefined, inputHttp: "/orders", output: "orders" };

testSamples(
  "NestJS",
  false,
  async (variant) => ({
    command: [process.execPath, join(SERVICES, "nest-orders.cjs"), variant],
    env: { NODE_PATH: join(await npmPackage("@nestjs/microservices@12.9.0", ...PEERS), "node_modules") },
  }),
  [
    { variant: "waits" },
    { variant: "http-waits", options: HTTP, judgedBy: "ids" },
    { variant: "does-not-wait", bug: ["kill-after-commit", "lost", advises("nestjs", "commit-late")] },
    { variant: "does-not-wait", bug: ["send-fails", "lost", advises("nestjs", "check-sends")] },
    {
      variant: "http-does-not-wait",
      options: { ...HTTP, patienceMs: 10_000 },
      bug: ["kill-after-commit", "lost", advises("nestjs", "respond-late")],
      isInGate: true,
    },
  ],
);
