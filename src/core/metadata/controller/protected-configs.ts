import { ErrorCode } from "../../protocol/errors.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { ConfigResource, configKey } from "../image.ts";
import { HOW_TO_LIFT, isProtected, PROTECTED } from "../protection.ts";
import { affectsRetention, type Retention, shortenings, shorteningsText, withOverrides } from "../shortening.ts";
import type { HandlerScope } from "./handler.ts";
import type { ApiError } from "./options.ts";

type Overrides = ReadonlyMap<string, string>;
type OverridesOf = (type: number, name: string) => Overrides;

const { topic: TOPIC, broker: BROKER } = ConfigResource;

/**
 * Checks the config changes of one request against the protected topics. Each resource is judged after those before it,
 * because two changes can be harmless alone: one deletes a topic's override, and the other lowers the default.
 *
 * It compares what a topic keeps on each broker before and after the change, so a longer retention needs no lifting.
 * That uses the defaults that the brokers report from their files, because a separate controller's file usually has
 * none. Lifting the protection counts only for later requests, because one wrong file could also shorten the retention.
 */
export class ProtectedConfigs {
  private readonly scope: HandlerScope;
  /** The new overrides of the resources that were accepted, by `configKey`. */
  private readonly accepted = new Map<string, Overrides>();

  constructor(scope: HandlerScope) {
    this.scope = scope;
  }

  /** Returns why the records of one resource must not be written, or null if they are accepted. */
  admit(type: number, name: string, records: readonly MetadataRecord[]): ApiError | null {
    if (type !== TOPIC && type !== BROKER) return null;
    const before = this.overridesOf(type, name);
    const after = new Map(before);
    let changesRetention = false;
    for (const record of records) {
      if (record.kind !== "ConfigRecord") continue;
      const { name: key, value } = record.value;
      if (value === null) after.delete(key);
      else after.set(key, value);
      changesRetention ||= affectsRetention(type === TOPIC ? "topic" : "broker", key);
    }
    const error =
      (type === TOPIC ? removalError(name, before, after) : null) ??
      (changesRetention ? this.shorteningError(type, name, after) : null);
    if (error === null) this.accepted.set(configKey(type, name), after);
    return error;
  }

  private readonly overridesOf: OverridesOf = (type, name) =>
    this.accepted.get(configKey(type, name)) ?? this.scope.state.configsOf(type, name);

  private shorteningError(type: number, name: string, after: Overrides): ApiError | null {
    const { state, options } = this.scope;
    // A topic whose protection this request lifts is still protected.
    const topics = (type === TOPIC ? [name] : [...state.topicsByName.keys()]).filter(
      (topic) => isProtected(state.configsOf(TOPIC, topic)) || isProtected(this.overridesOf(TOPIC, topic)),
    );
    if (topics.length === 0) return null;
    const files = options.retentionInFiles();
    if (files.size === 0) {
      const reason = "no broker has reported its default retention to this controller yet";
      return {
        code: ErrorCode.BROKER_NOT_AVAILABLE,
        message: `Topic ${topics[0]} is protected, and ${reason}. Try again.`,
      };
    }
    const changed: OverridesOf = (eachType, eachName) =>
      eachType === type && eachName === name ? after : this.overridesOf(eachType, eachName);
    for (const topic of topics) {
      for (const id of state.brokers.keys()) {
        const reported = files.get(id);
        // A broker that has not reported its file probably has one like the others.
        for (const file of reported === undefined ? files.values() : [reported]) {
          const found = shortenings(
            retentionOf(topic, id, file, this.overridesOf),
            retentionOf(topic, id, file, changed),
          );
          if (found.length === 0) continue;
          const remedy =
            type === TOPIC
              ? `First lift the protection with ${PROTECTED}=false, in a request of its own.`
              : `First give the topic its own ${found[0].config}, or lift its protection with ${PROTECTED}=false.`;
          const message = `Topic ${topic} is protected, and would keep less with ${shorteningsText(found)}. ${remedy}`;
          return { code: ErrorCode.POLICY_VIOLATION, message };
        }
      }
    }
    return null;
  }
}

/** AlterConfigs and deployment tools remove every config that they were not given, so a removal shows no intent. */
function removalError(topic: string, before: Overrides, after: Overrides): ApiError | null {
  if (!isProtected(before) || after.has(PROTECTED)) return null;
  const message = `Topic ${topic} is protected, and this request would remove ${PROTECTED}. ${HOW_TO_LIFT}`;
  return { code: ErrorCode.POLICY_VIOLATION, message };
}

/** Returns the retention of a topic on a broker whose config file has the defaults `file`. */
function retentionOf(topic: string, brokerId: number, file: Retention, overridesOf: OverridesOf): Retention {
  const cluster = withOverrides(file, "broker", overridesOf(BROKER, ""));
  const broker = withOverrides(cluster, "broker", overridesOf(BROKER, String(brokerId)));
  return withOverrides(broker, "topic", overridesOf(TOPIC, topic));
}
