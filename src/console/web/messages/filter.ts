import { useEffect, useRef, useState } from "react";
import type { RecordFilter } from "../../../admin/search/record-filter";
import { matchMessages } from "../../record-search";
import type { Message } from "../../shapes";
import type { FilterMessage, FilterTask } from "./filter-worker";

export interface Filter {
  readonly mode: "contains" | "field" | "javascript";
  readonly text: string;
  /** First timestamp that no longer matches, in ms since 1970. */
  readonly until?: number | undefined;
}

interface Filtered {
  readonly shown: readonly Message[];
  /** Sentences about the records for which the filter could not tell. */
  readonly notes: readonly string[];
}

export function isActive({ text, until }: Filter): boolean {
  return text.trim() !== "" || until !== undefined;
}

/** Splits a filter into its JavaScript expression, if it has one, and the rest. */
export function splitFilter({ mode, text, until }: Filter): { filter: RecordFilter; script?: string } {
  if (text.trim() === "") return { filter: { until } };
  if (mode === "javascript") return { filter: { until }, script: text };
  return { filter: mode === "field" ? { where: [text], until } : { contains: text, until } };
}

const FILTER_TIMEOUT_MS = 2000;
/** Debounce delay before a condition or expression is applied, in ms. */
const TYPING_MS = 250;

/**
 * Applies filters to records. JavaScript filters run in a worker, which is terminated if they take
 * too long.
 */
export class FilterRunner {
  private worker: Worker | null = null;
  private isWorkerLoaded = false;
  private lastId = 0;

  /**
   * Returns the records that match the filter. Throws an Error that explains the problem if
   * the filter is invalid.
   */
  async apply(chosen: Filter, records: readonly Message[]): Promise<Filtered> {
    if (!isActive(chosen)) return { shown: records, notes: [] };
    const { filter, script } = splitFilter(chosen);
    const { matches, notes } = matchMessages(filter, records);
    const results = script === undefined ? null : await this.run(script, records);
    return { shown: records.filter((_, index) => matches[index] && (results?.[index] ?? true)), notes };
  }

  close(): void {
    this.worker?.terminate();
    this.worker = null;
    this.isWorkerLoaded = false;
  }

  private run(expression: string, records: readonly Message[]): Promise<readonly boolean[]> {
    this.worker ??= new Worker(new URL("./filter-worker.ts", import.meta.url), { type: "module" });
    const { worker } = this;
    const id = ++this.lastId;
    return new Promise((resolve, reject) => {
      let timer: ReturnType<typeof setTimeout> | undefined;
      const end = (): void => {
        clearTimeout(timer);
        worker.removeEventListener("message", onMessage);
        worker.removeEventListener("error", onError);
      };
      const fail = (reason: string): void => {
        end();
        this.close();
        reject(new Error(reason));
      };
      // The time that the browser needs to download and start the worker does not count.
      const startTimer = (): void => {
        const reason = `The filter did not finish within ${FILTER_TIMEOUT_MS / 1000} s and was stopped.`;
        timer = setTimeout(() => fail(reason), FILTER_TIMEOUT_MS);
      };
      const onMessage = ({ data }: MessageEvent<FilterMessage>): void => {
        if (data === "loaded") {
          this.isWorkerLoaded = true;
          startTimer();
        } else if (data.id === id) {
          end();
          if ("error" in data) reject(new Error(data.error));
          else resolve(data.matches);
        }
      };
      const onError = (event: ErrorEvent): void => fail(`The filter could not run: ${event.message}`);
      if (this.isWorkerLoaded) startTimer();
      worker.addEventListener("message", onMessage);
      worker.addEventListener("error", onError);
      worker.postMessage({ id, expression, records } satisfies FilterTask);
    });
  }
}

const NOTHING: readonly Message[] = [];

/**
 * Returns the records that match the last valid filter, or all records if no filter has been valid
 * yet. `error` describes any problem with the current filter.
 */
export function useFilter(filter: Filter, records: readonly Message[]): Filtered & { error: Error | null } {
  const runner = useRef<FilterRunner | null>(null);
  const [result, setResult] = useState<Filtered | null>(null);
  const [error, setError] = useState<Error | null>(null);
  const { mode, text, until } = filter;
  useEffect(() => {
    runner.current ??= new FilterRunner();
    let isOutdated = false;
    const apply = (): void => {
      runner.current?.apply({ mode, text, until }, records).then(
        (filtered) => {
          if (isOutdated) return;
          setError(null);
          setResult(filtered);
        },
        (problem: Error) => {
          if (!isOutdated) setError(problem);
        },
      );
    };
    const timer = setTimeout(apply, mode === "contains" ? 0 : TYPING_MS);
    return () => {
      isOutdated = true;
      clearTimeout(timer);
    };
  }, [mode, text, until, records]);
  useEffect(
    () => () => {
      runner.current?.close();
      runner.current = null;
    },
    [],
  );
  // Without a filter, all records can be shown immediately.
  if (!isActive(filter)) return { shown: records, notes: [], error: null };
  return { shown: error === null ? NOTHING : records, notes: [], ...result, error };
}
