import { METRICS, type MetricDefinition, type MetricName } from "./catalogue.ts";

type Labels = Readonly<Record<string, string | number>>;

/**
 * Writes the Prometheus text exposition format 0.0.4, one family at a time. No library is used,
 * because writing one line per partition must be fast.
 */
export class Exposition {
  private readonly parts: string[] = [];
  private name = "";
  /** Cached label prefix for each topic, up to the partition index. */
  private readonly topics = new Map<string, string>();

  /** Starts a metric family. Subsequent samples belong to it. */
  family(name: MetricName): this {
    return this.customFamily(name, METRICS[name].type, METRICS[name].help);
  }

  /** Starts a family that the catalogue does not have, such as one that a client has pushed. */
  customFamily(name: string, type: MetricDefinition["type"], help: string): this {
    this.name = name;
    this.parts.push(`# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`);
    return this;
  }

  sample(value: number, labels?: Labels): this {
    this.parts.push(labels === undefined ? `${this.name} ${value}\n` : `${this.name}{${labelText(labels)}} ${value}\n`);
    return this;
  }

  /** Adds a sample with the labels `topic` and `partition`. */
  partition(value: number, topic: string, partition: number): void {
    let labels = this.topics.get(topic);
    if (labels === undefined) {
      labels = `{${labelText({ topic })},partition="`;
      this.topics.set(topic, labels);
    }
    this.parts.push(`${this.name}${labels}${partition}"} ${value}\n`);
  }

  /** Returns a function that adds a sample with these labels and `partition`. It escapes them only once. */
  partitionsOf(labels: Labels): (value: number, partition: number) => void {
    const start = `${this.name}{${labelText(labels)},partition="`;
    return (value, partition) => this.parts.push(`${start}${partition}"} ${value}\n`);
  }

  /** Adds a family with one sample. */
  single(name: MetricName, value: number): void {
    this.family(name).sample(value);
  }

  /** Number of samples and families since the last `take`. */
  get length(): number {
    return this.parts.length;
  }

  /** Returns the text written since the last call. */
  take(): string {
    const text = this.parts.join("");
    this.parts.length = 0;
    return text;
  }
}

function labelText(labels: Labels): string {
  let text = "";
  for (const [name, value] of Object.entries(labels)) {
    const escaped = String(value).replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
    text += `${text === "" ? "" : ","}${name}="${escaped}"`;
  }
  return text;
}
