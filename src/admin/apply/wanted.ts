import type { Acl } from "../access/acls.ts";
import type { WantedSchema } from "../registry/wanted-schemas.ts";
import type { QuotaReport } from "../reports.ts";
import type { NewTopic } from "../topics/topics.ts";

export interface WantedGroup {
  readonly name: string;
  readonly configs: Readonly<Record<string, string>>;
}

export interface WantedUser {
  readonly name: string;
  readonly mechanism: string;
  /** The password; null if `variable` is not set. */
  readonly password: string | null;
  /** The environment variable that has the password; null if the file has it. */
  readonly variable: string | null;
}

/** What a file says about a cluster. A list that is absent is neither read nor pruned. */
export interface Wanted {
  /** The prefixes of the names that may be pruned. */
  readonly owns: readonly string[];
  readonly topics?: readonly NewTopic[];
  readonly groups?: readonly WantedGroup[];
  readonly schemas?: readonly WantedSchema[];
  readonly users?: readonly WantedUser[];
  readonly acls?: readonly Acl[];
  readonly quotas?: readonly QuotaReport[];
}
