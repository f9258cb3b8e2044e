import type { Admin } from "../admin.ts";
import { clusterTimeMs } from "../cluster-time.ts";
import { topicSettings } from "../topics/topic-settings.ts";

const DEFAULT_RETENTION_MS = 7 * 86_400_000;

/** What a topic would do to a record because of its timestamp. */
export interface TimestampLoss {
  readonly kind: "replaced" | "expired";
  readonly message: string;
}

/** Returns a function that reports whether a topic would lose a timestamp, or its record. The topic need not exist. */
export async function timestampCheck(admin: Admin, topic: string): Promise<(ms: number) => TimestampLoss | null> {
  const [settings, nowMs] = [await topicSettings(admin, topic), await clusterTimeMs(admin)];
  const retentionMs = settings?.retentionMs ?? DEFAULT_RETENTION_MS;
  return (ms) => {
    if (settings?.usesAppendTime)
      return { kind: "replaced", message: `${topic} would replace the timestamp, because it uses LogAppendTime.` };
    if (retentionMs < 0 || ms >= nowMs - retentionMs) return null;
    const limit =
      settings === null
        ? `the default retention, so the record may expire at once. Checking ${topic} needs DescribeConfigs`
        : `retention.ms=${retentionMs} of ${topic}, so the record would expire at once`;
    return { kind: "expired", message: `the timestamp ${new Date(ms).toISOString()} is older than ${limit}.` };
  };
}
