// Builds the POSIX shell commands that pages show.

import type { ProduceRequest } from "./shapes.ts";

/**
 * Returns a `holdfast` command line that has `words` as its arguments and targets the cluster shown
 * on the page.
 */
export type HoldfastCommand = (words: readonly string[]) => string;

/** Placeholder for the value of `--command-config`, if the console has no such file. */
export const COMMAND_CONFIG_PLACEHOLDER = "CLIENT_PROPERTIES_FILE";

/** Joins arguments into a command line, quoting them where necessary. */
export function formatShellCommand(words: readonly string[]): string {
  return words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)).join(" ");
}

/**
 * Returns the command that sends the same records as `request`, which must not use a schema. If
 * `file` is not null, the value is the content of that file.
 */
export function produceCommand(request: ProduceRequest, file: string | null, holdfast: HoldfastCommand): string {
  const { topic, partition, key, value, headers, timestamp, compression, times } = request;
  const options = [
    ...(partition === null ? [] : ["--partition", String(partition)]),
    ...(compression === "none" ? [] : ["--compression", compression]),
  ];
  const fitsArguments = file === null && timestamp === null && times === 1 && !/^-|^$|\p{Cc}/u.test(value ?? "null");
  if (fitsArguments) {
    const keyOption = key === null ? [] : ["--key", key];
    const headerOptions = headers.flatMap((each) => ["--header", `${each.key}=${each.value}`]);
    return holdfast(["produce", topic, value ?? "--tombstone", ...keyOption, ...headerOptions, ...options]);
  }
  const fields = {
    ...(key === null ? {} : { key }),
    ...(headers.length === 0 ? {} : { headers }),
    ...(timestamp === null ? {} : { timestamp }),
  };
  const json = JSON.stringify({ ...fields, value: file === null ? value : { base64: "" } });
  const end = '"}}';
  const record =
    file === null
      ? formatShellCommand([json])
      : `${formatShellCommand([json.slice(0, -end.length)])}"$(base64 < ${formatShellCommand([file])} | tr -d '\\n')"'${end}'`;
  const print = `printf '%s\\n' ${record}`;
  const source = times === 1 ? print : `for _ in $(seq ${times}); do ${print}; done`;
  return `${source} | ${holdfast(["produce", topic, "--input", "json", ...options])}`;
}
