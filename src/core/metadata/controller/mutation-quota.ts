import type { ApiError } from "./options.ts";

/** Limits the rate at which a client creates and deletes partitions (KIP-599). */
export interface MutationQuota {
  /**
   * Counts partitions that are about to be created or deleted. Returns an error if the client must
   * wait first.
   */
  take(partitions: number): ApiError | null;
}

export const UNLIMITED: MutationQuota = { take: () => null };
