import { useCallback, useEffect, useRef, useState } from "react";
import { MAX_GROUPS_PER_ROUND, nextRound } from "../../lag-rounds";
import type { GroupStanding } from "../../shapes";
import { ask } from "../ui/api";

interface GroupRef {
  readonly group: string;
  readonly coordinator: number;
  readonly state: string;
}

export interface Lags {
  /** Last known lag of each group. */
  readonly known: ReadonlyMap<string, GroupStanding>;
  /** Error of the last request; null if it succeeded. */
  readonly problem: unknown;
  /** Called with the groups that are now visible. */
  onVisible(groups: readonly GroupRef[]): void;
}

/** Delay before the next request if the previous one had room for more groups, in ms. */
const IDLE_MS = 250;
const BETWEEN_ROUNDS_MS = 100;

/**
 * Returns the lag of each visible group and keeps it up to date, with one request in flight at a
 * time. Spare room in a request is filled with groups from `others`, least recently refreshed
 * first.
 */
export function useLags(others: readonly GroupRef[]): Lags {
  const [known, setKnown] = useState<ReadonlyMap<string, GroupStanding>>(new Map());
  const [problem, setProblem] = useState<unknown>(null);
  const wanted = useRef({ visible: [] as readonly GroupRef[], others });
  wanted.current.others = others;
  const onVisible = useCallback((groups: readonly GroupRef[]) => {
    wanted.current.visible = groups;
  }, []);
  useEffect(() => {
    const requestedAt = new Map<string, number>();
    let timer: ReturnType<typeof setTimeout>;
    let isOver = false;
    const round = async (): Promise<void> => {
      const { visible, others: rest } = wanted.current;
      const groups = document.hidden ? [] : nextRound(Date.now(), requestedAt, visible, rest);
      if (groups.length > 0) await load(groups);
      if (!isOver) timer = setTimeout(round, groups.length === MAX_GROUPS_PER_ROUND ? BETWEEN_ROUNDS_MS : IDLE_MS);
    };
    const load = async (groups: readonly GroupRef[]): Promise<void> => {
      const requested = groups.map(({ group, coordinator, state }) => ({ group, coordinator, state }));
      try {
        const lags = await ask<readonly GroupStanding[]>("/api/group-lags", { groups: requested });
        if (isOver) return;
        for (const { group } of lags) requestedAt.set(group, Date.now());
        setKnown((old) => withNewLags(old, lags));
        setProblem(null);
      } catch (error) {
        // Keep the old lag values, and wait until the next refresh is due.
        for (const { group } of groups) requestedAt.set(group, Date.now());
        if (!isOver) setProblem(error);
      }
    };
    timer = setTimeout(round, 0);
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, []);
  return { known, problem, onVisible };
}

/**
 * Merges `lags` into `old`. Returns `old` itself if no lag has changed, so that the page does not
 * re-render.
 */
function withNewLags(
  old: ReadonlyMap<string, GroupStanding>,
  lags: readonly GroupStanding[],
): ReadonlyMap<string, GroupStanding> {
  const changed = lags.filter((each) => JSON.stringify(each) !== JSON.stringify(old.get(each.group)));
  return changed.length === 0 ? old : new Map([...old, ...changed.map((each) => [each.group, each] as const)]);
}
