import { type UseQueryResult, useQuery } from "@tanstack/react-query";
import type { Status } from "../../shapes";
import { ask } from "./api";

/**
 * Returns the status of the console and its cluster, refreshed every `intervalMs` ms. If
 * `intervalMs` is omitted, the status is refreshed only when another component polls it.
 */
export function useStatus(intervalMs?: number): UseQueryResult<Status> {
  return useQuery({ queryKey: ["status"], queryFn: () => ask<Status>("/api/status"), refetchInterval: intervalMs });
}
