// The text form of a connector's config: one NAME=VALUE per line. A multi-line value is enclosed in
// three or more quotation marks, so that no character needs escaping.

export type Config = Readonly<Record<string, string>>;

const FENCE = /^"{3,}$/;

export function formatConfig(config: Config): string {
  return Object.entries(config)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => `${name}=${wrapInFence(splitLines(value))}`)
    .join("\n");
}

function wrapInFence(lines: readonly string[]): string {
  if (lines.length === 1 && !FENCE.test(lines[0])) return lines[0];
  let fence = '"""';
  while (lines.includes(fence)) fence += '"';
  return [fence, ...lines, fence].join("\n");
}

/** Parses a config. Throws an Error that names the first invalid line. */
export function parseConfig(text: string): Config {
  const config: Record<string, string> = {};
  const lines = splitLines(text);
  for (let at = 0; at < lines.length; at++) {
    const line = lines[at];
    if (line.trim() === "") continue;
    const equals = line.indexOf("=");
    if (equals < 1) throw new Error(`“${line}” is not NAME=VALUE.`);
    const name = line.slice(0, equals).trim();
    let value = line.slice(equals + 1);
    if (FENCE.test(value)) {
      const end = lines.indexOf(value, at + 1);
      if (end < 0) throw new Error(`The value of ${name} must end with a line that contains only ${value}.`);
      value = lines.slice(at + 1, end).join("\n");
      at = end;
    }
    config[name] = value;
  }
  return config;
}

/**
 * Returns the configs that differ, with null for those that were removed. Line endings are ignored,
 * because a text field normalizes them.
 */
export function diffConfigs(before: Config, after: Config): Record<string, string | null> {
  const isSame = (name: string) => name in before && splitLines(before[name]).join("\n") === after[name];
  const names = new Set([...Object.keys(before), ...Object.keys(after)]);
  return Object.fromEntries([...names].filter((name) => !isSame(name)).map((name) => [name, after[name] ?? null]));
}

function splitLines(text: string): string[] {
  return text.split(/\r\n|\r|\n/);
}
