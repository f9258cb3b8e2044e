import type { Message } from "../../shapes";

// Applies a user's JavaScript filter to records. This file runs in a worker, which the page
// terminates if the filter takes too long. The content security policy allows eval only in this
// file, and denies it network access.

export interface FilterTask {
  readonly id: number;
  readonly expression: string;
  readonly records: readonly Message[];
}

type FilterResult =
  { readonly id: number; readonly matches: readonly boolean[] } | { readonly id: number; readonly error: string };

/** The worker sends "loaded" once, and then a result for each task. */
export type FilterMessage = "loaded" | FilterResult;

type Predicate = (record: object) => unknown;

addEventListener("message", (message: MessageEvent<FilterTask>) => {
  const { id, expression, records } = message.data;
  postMessage(applyFilter(id, expression, records));
});
postMessage("loaded" satisfies FilterMessage);

function applyFilter(id: number, expression: string, records: readonly Message[]): FilterResult {
  let predicate: Predicate;
  try {
    predicate = new Function(
      "record",
      `"use strict"; const { key, value, json, headers, offset, partition, timestamp } = record; return (${expression}\n);`,
    ) as Predicate;
  } catch (error) {
    return { id, error: `Invalid JavaScript expression: ${(error as Error).message}` };
  }
  const matches: boolean[] = [];
  for (const record of records) {
    try {
      matches.push(Boolean(predicate(variablesFor(record))));
    } catch (error) {
      return {
        id,
        error: `The filter failed at offset ${record.offset} of partition ${record.partition}: ${String(error)}`,
      };
    }
  }
  return { id, matches };
}

/** Returns the variables that the filter expression can use. */
function variablesFor({ key, value, headers, offset, partition, timestamp }: Message): object {
  const text = value?.text ?? null;
  const schemaKey = key?.decoded?.json ?? null;
  return {
    key: schemaKey === null ? (key?.text ?? null) : parseJson(schemaKey),
    value: text,
    json: parseJson(value?.decoded?.json ?? text),
    headers: Object.fromEntries(headers.map((each) => [each.key, each.value?.text ?? null])),
    offset,
    partition,
    timestamp,
  };
}

/** Parses JSON. Returns undefined if the text is not valid. */
function parseJson(text: string | null): unknown {
  try {
    return JSON.parse(text ?? "") as unknown;
  } catch {
    // A parse error is normal for topics whose records are not JSON. The filter then sees `json ===
    // undefined`.
    return undefined;
  }
}
