import type { Rows } from "./row.ts";

/** The console's pages. */
export const CONSOLE: Rows = {
  paint: {
    isOnDemand: true,
    figures: {
      "console: first contentful paint of the Breakdown page": { unit: "ms", better: "lower", bound: "≤ 300" },
      "console: the slowest of them": { unit: "ms", better: "lower", bound: "" },
      "console: first contentful paint of Topics": { unit: "ms", better: "lower", bound: "≤ 300" },
      "console: the Breakdown page is live": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: JavaScript of the Breakdown page, gzipped": { unit: "kB", better: "lower", bound: "≤ 250" },
    },
    measure: async (engine) => (await import("../console.ts")).paintFigures(engine),
  },
  "cluster-chapter": {
    isOnDemand: true,
    figures: {
      "course: the cluster chapter as it starts": { unit: "frames/s", better: "higher", bound: "≥ 30" },
      "course: its largest cluster, while brokers fail": { unit: "frames/s", better: "higher", bound: "≥ 30" },
      "course: its largest cluster, longest freeze": { unit: "ms", better: "lower", bound: "" },
      "course: its largest cluster, messages sent (5 is real time)": { unit: "records/s", better: "higher", bound: "" },
    },
    measure: async (engine) => (await import("../cluster-chapter.ts")).chapterFigures(engine),
  },
  console: {
    isOnDemand: true,
    figures: {
      "console: live tail of 20,000 records/s, longest freeze": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: records/s that went into the tail": { unit: "records/s", better: "higher", bound: "≥ 20000" },
      "console: seen or counted as left out, of those sent": {
        unit: "%",
        better: "higher",
        bound: "≥ 100",
      },
      "console: a record of 20 MB opens": { unit: "ms", better: "lower", bound: "" },
      "console: 10,000 partitions found and scrolled, longest freeze": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: a topic of 5,000 partitions scrolled, longest freeze": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: 1,000 groups found and scrolled, longest freeze": { unit: "ms", better: "lower", bound: "≤ 1000" },
    },
    measure: async (engine) => (await import("../console.ts")).consoleFigures(engine),
  },
  search: {
    isOnDemand: true,
    figures: {
      "search: kcat and grep, processor time": { unit: "s", better: "lower", bound: "" },
      "search: consume, processor time relative to kcat": { unit: "×", better: "lower", bound: "≤ 3" },
      "search: console, processor time relative to kcat": { unit: "×", better: "lower", bound: "≤ 3" },
      "search: kcat, memory": { unit: "MB", better: "lower", bound: "" },
      "search: consume, memory": { unit: "MB", better: "lower", bound: "" },
      "search: console, memory": { unit: "MB", better: "lower", bound: "" },
      "search: consume, memory with ten times the records": { unit: "MB", better: "lower", bound: "" },
      "search: console, memory with ten times the records": { unit: "MB", better: "lower", bound: "" },
    },
    measure: async (engine) => (await import("../search.ts")).searchFigures(engine),
  },
  "console-team": {
    isOnDemand: true,
    figures: {
      "console: 20 people and 300 topics, peak memory": { unit: "MB", better: "lower", bound: "≤ 300" },
      "console: 20 people and 300 topics, answered requests": { unit: "%", better: "higher", bound: "≥ 100" },
    },
    measure: async (engine) => (await import("../console-team.ts")).teamFigures(engine),
  },
  "console-scale": {
    isOnDemand: true,
    figures: {
      "console: 10,000 topics listed": { unit: "ms", better: "lower", bound: "≤ 2000" },
      "console: 10,000 topics listed with their figures": { unit: "ms", better: "lower", bound: "" },
      "console: 10,000 topics found and scrolled, longest freeze": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: messages opened among 10,000 topics, longest freeze": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: 1,000,000 messages, newest page": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: 1,000,000 messages, older page": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: 1,000,000 messages, jump to a time": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: 1,000,000 messages, jump to an offset": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: 1,000,000 messages, search through all": { unit: "s", better: "lower", bound: "" },
      "console: 1,000,000 messages searched and scrolled, longest freeze": {
        unit: "ms",
        better: "lower",
        bound: "≤ 1000",
      },
      "console: 10,000 topics and 1,000,000 messages, longest task": { unit: "ms", better: "lower", bound: "≤ 200" },
    },
    measure: async (engine) => (await import("../console-scale.ts")).scaleFigures(engine),
  },
};
