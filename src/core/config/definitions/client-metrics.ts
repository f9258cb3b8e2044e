import { int, list } from "../definition.ts";

/** Configs for client metrics subscriptions (KIP-714). */
export const clientMetricsConfigs = [
  list("metrics", "", "medium", "Prefixes of the metrics that clients push; * means all, empty means none."),
  int(
    "interval.ms",
    300000,
    "medium",
    "How often clients push metrics, in milliseconds. Values above the default act like the default.",
  ),
  list(
    "match",
    "",
    "medium",
    "Clients that push metrics: NAME=REGEX, comma-separated. All patterns must match. If empty, every client pushes.",
  ),
] as const;
