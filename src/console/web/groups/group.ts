import { useQuery, useQueryClient } from "@tanstack/react-query";
import type { RebalanceReport } from "../../../admin/group-rebalance-report";
import { addReadings, type History, type Reading } from "../../why-lag";
import { ask } from "../ui/api";

export interface Member {
  readonly id: string;
  readonly client: string;
  readonly host: string;
  readonly instance: string | null;
  /** Member epoch; null in a classic group. */
  readonly epoch: number | null;
  readonly assigned: string;
}

export interface Group {
  readonly group: string;
  /** Time at which the data was read, on the server's clock, in ms since 1970. */
  readonly at: number;
  readonly state: string;
  readonly protocol: string;
  readonly epoch: number | null;
  readonly members: readonly Member[];
  readonly partitions: readonly Reading[];
  readonly rebalance: RebalanceReport;
}

/** A group with its offset history for the last minute. */
export interface WatchedGroup extends Group {
  readonly history: History;
}

const EVERY_MS = 2000;

export function useGroup(name: string) {
  const client = useQueryClient();
  const queryKey = ["group", name];
  return useQuery({
    queryKey,
    queryFn: async (): Promise<WatchedGroup> => {
      const report = await ask<Group>(`/api/groups/${encodeURIComponent(name)}`);
      const before = client.getQueryData<WatchedGroup>(queryKey)?.history ?? new Map();
      return { ...report, history: addReadings(before, report.at, report.partitions) };
    },
    refetchInterval: EVERY_MS,
  });
}
