import { registryStartCost } from "../startup.ts";
import type { Rows } from "./row.ts";
import { STANDBY } from "./standby.ts";

/** Backups, `apply`, tiers, the registry, the event feed and the simulator. */
export const FEATURES: Rows = {
  backup: {
    isOnDemand: true,
    figures: {
      "a backup of 2 GB": { unit: "s", better: "lower", bound: "" },
      "its extra memory: the whole command, and the broker's growth": { unit: "MB", better: "lower", bound: "≤ 100" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const { seconds, commandMb, brokerMb } = await (await import("../backup.ts")).backupCost();
      return {
        "a backup of 2 GB": seconds,
        "its extra memory: the whole command, and the broker's growth": commandMb + brokerMb,
      };
    },
  },
  ...STANDBY,
  apply: {
    isOnDemand: true,
    figures: {
      "apply: creating 2,000 topics and 10,000 ACLs": { unit: "s", better: "lower", bound: "" },
      "listing them": { unit: "s", better: "lower", bound: "" },
      "a plan from JSON, against listing": { unit: "×", better: "lower", bound: "≤ 3" },
      "a plan from YAML, against listing": { unit: "×", better: "lower", bound: "≤ 3" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const { creation, listing, jsonPlan, yamlPlan } = await (await import("../apply.ts")).applyTimes();
      return {
        "apply: creating 2,000 topics and 10,000 ACLs": creation,
        "listing them": listing,
        "a plan from JSON, against listing": jsonPlan / listing,
        "a plan from YAML, against listing": yamlPlan / listing,
      };
    },
  },
  tiered: {
    isOnDemand: true,
    figures: {
      "reading 2 GB from a directory store": { unit: "MB/s", better: "higher", bound: "≥ Kafka" },
      "the broker's CPU time for that": { unit: "s", better: "lower", bound: "" },
      "the broker's extra memory for that": { unit: "MB", better: "lower", bound: "≤ 100" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      const { megabytesPerSecond, cpuSeconds, growthMb } = await (await import("../tiered.ts")).tieredRead(engine);
      return {
        "reading 2 GB from a directory store": megabytesPerSecond,
        "the broker's CPU time for that": cpuSeconds,
        "the broker's extra memory for that": growthMb,
      };
    },
  },
  registry: {
    isOnDemand: true,
    figures: {
      "registry: a broker loads 10,000 schemas": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "registry: median lookup by id": { unit: "ms", better: "lower", bound: "≤ Apicurio" },
      "registry: lookups on 16 connections": { unit: "/s", better: "higher", bound: "" },
      "other registry: median lookup by id": { unit: "ms", better: "lower", bound: "" },
      "other registry: lookups on 16 connections": { unit: "/s", better: "higher", bound: "" },
    },
    measure: async (engine) => (engine === "kafka" ? {} : (await import("../registry.ts")).registryFigures()),
  },
  "registry-start": {
    isOnDemand: true,
    figures: {
      "unused registry: extra CPU of a start": { unit: "%", better: "lower", bound: "≤ 3" },
      "unused registry: half of the 95 % interval": { unit: "%", better: "lower", bound: "" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const { mean, half } = await registryStartCost();
      return { "unused registry: extra CPU of a start": mean, "unused registry: half of the 95 % interval": half };
    },
  },
  feed: {
    isOnDemand: true,
    figures: {
      "event feed without a subscriber: CPU per byte against none": { unit: "%", better: "lower", bound: "0 ± 2" },
      "half of its 95 % interval, 20 alternated rounds": { unit: "%", better: "lower", bound: "≤ 2" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const { percent, halfInterval } = await (await import("../feed.ts")).feedCost();
      return {
        "event feed without a subscriber: CPU per byte against none": percent,
        "half of its 95 % interval, 20 alternated rounds": halfInterval,
      };
    },
  },
  simulator: {
    isOnDemand: true,
    figures: { "seeds of the simulator that count": { unit: "a CPU-minute", better: "higher", bound: "≥ 100" } },
    measure: async (engine): Promise<Record<string, number>> =>
      engine === "kafka"
        ? {}
        : { "seeds of the simulator that count": (await import("../simulator.ts")).simulatorRate() },
  },
};
