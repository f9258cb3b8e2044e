import type { ObservedSettings } from "../../core/server/clients/observed-settings.ts";
import type { ClientRisk } from "./client-reports.ts";

export type ClientSettingsSeen = Omit<ObservedSettings, "update">;

/** Lists the settings that a client's requests have revealed, such as "acks=all". */
export function settingsText(settings: ClientSettingsSeen): string[] {
  const { groupId, hasProduced, acks, isIdempotent, isTransactional, hasFetched, readsUncommitted, sessionTimeoutMs } =
    settings;
  return [
    groupId !== "" && `group "${groupId}"`,
    sessionTimeoutMs >= 0 && `session timeout ${sessionTimeoutMs / 1000} s`,
    hasFetched && (readsUncommitted ? "read_uncommitted" : "read_committed"),
    hasProduced && `acks=${acks === -1 ? "all" : acks}`,
    hasProduced && (isIdempotent ? "idempotent" : "not idempotent"),
    hasProduced && (isTransactional ? "transactions" : "no transactions"),
  ].filter((each) => each !== false);
}

/** Returns how a client's settings can lose, repeat or reorder records. Aborted records exist only where `hasTransactions`. */
export function risksOf(settings: ClientSettingsSeen, hasTransactions: boolean): ClientRisk[] {
  const { acks, isIdempotent, isTransactional, readsUncommitted, commitsDirectly, omitsGeneration } = settings;
  const risks: readonly (readonly [boolean, ClientRisk["kind"], string])[] = [
    [acks === 0, "acks-0", "With acks=0, any failure loses records unnoticed. Set acks=all."],
    [acks === 1, "acks-1", "With acks=1, acknowledged records are lost if their leader dies. Set acks=all."],
    [
      !isIdempotent && acks !== 0,
      "no-idempotence",
      "Without idempotence, a retry can duplicate or reorder records. Enable idempotence.",
    ],
    [
      readsUncommitted && hasTransactions,
      "read-uncommitted",
      "With read_uncommitted, the records of aborted transactions are processed. Set isolation.level=read_committed.",
    ],
    [
      isTransactional && commitsDirectly,
      "offsets-outside-transaction",
      "Offsets are committed outside the transactions, so a crash can duplicate records. Send them within the transaction.",
    ],
    [
      omitsGeneration,
      "no-generation",
      "A transaction's offsets carry no group generation, so only a reused transactional id fences a stale instance.",
    ],
  ];
  return risks.filter(([isPresent]) => isPresent).map(([, kind, message]) => ({ kind, message }));
}
