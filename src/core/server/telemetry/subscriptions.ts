import { clientMetricsDefinitions } from "../../config/catalogue.ts";
import { type ConfigsImage, parseConfigKey } from "../../metadata/image.ts";
import type { Pattern, Ports } from "../../ports/index.ts";

const DEFAULT_INTERVAL_MS = Number(clientMetricsDefinitions.get("interval.ms")?.defaultValue);

/** What the subscriptions that match a client ask of it. */
export interface Requested {
  /** Prefixes of metric names; `["*"]` for all metrics. */
  readonly metrics: readonly string[];
  readonly intervalMs: number;
}

interface Subscription extends Requested {
  readonly match: readonly { readonly selector: string; readonly pattern: Pattern }[];
}

/** The client metrics subscriptions in one state of the configs. */
export class Subscriptions {
  readonly configs: ConfigsImage["byResource"];
  private readonly all: readonly Subscription[];

  /** `configs` has only the resources of subscriptions. */
  constructor(configs: ConfigsImage["byResource"], ports: Pick<Ports, "patterns" | "logger">) {
    this.configs = configs;
    this.all = Array.from(configs, ([key, values]) => parseSubscription(parseConfigKey(key).name, values, ports));
  }

  get isEmpty(): boolean {
    return this.all.length === 0;
  }

  /** `client` has the values that `match` can select, such as `client_id`. */
  requestedOf(client: Readonly<Record<string, string | null>>): Requested {
    const matching = this.all.filter(({ match }) =>
      match.every(({ selector, pattern }) => {
        const value = client[selector] ?? null;
        return value !== null && pattern.matches(value);
      }),
    );
    const metrics = new Set(matching.flatMap((each) => each.metrics));
    return {
      metrics: metrics.has("*") ? ["*"] : [...metrics].sort(),
      // As in Apache Kafka, a longer interval than the default has no effect.
      intervalMs: matching.reduce((shortest, each) => Math.min(shortest, each.intervalMs), DEFAULT_INTERVAL_MS),
    };
  }
}

function parseSubscription(
  name: string,
  values: ReadonlyMap<string, string>,
  { patterns, logger }: Pick<Ports, "patterns" | "logger">,
): Subscription {
  const match = listOf(values.get("match")).map((entry) => {
    const [selector, expression = ""] = entry.split("=").map((part) => part.trim());
    const pattern = patterns.compile(expression);
    if (typeof pattern !== "string") return { selector, pattern };
    // Apache Kafka accepts Java's expressions, so its metadata log can contain one that RE2 rejects.
    logger.warn("A client metrics subscription matches no client.", { subscription: name, reason: pattern });
    return { selector, pattern: { matches: () => false } };
  });
  const intervalMs = Number(values.get("interval.ms") ?? DEFAULT_INTERVAL_MS);
  return { metrics: listOf(values.get("metrics")), intervalMs, match };
}

function listOf(text = ""): string[] {
  return text
    .split(",")
    .map((item) => item.trim())
    .filter((item) => item !== "");
}
