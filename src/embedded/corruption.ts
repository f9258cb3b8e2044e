import { isTopicName, TOPIC_NAMES } from "../admin/topics/topic-spec.ts";
import { type CorruptionSpec, DAMAGES } from "../cluster/faults/corruption.ts";
import { checkOptionNames, invalidValue, isPlainObject } from "./options.ts";

/** Validates the argument of `corrupt` and returns it. Throws a `HoldfastError` if it is invalid. */
export function resolveCorruption(spec: CorruptionSpec): CorruptionSpec {
  const reject = (subject: string, value: unknown, allowed: string): never => {
    throw invalidValue(subject, value, allowed, "INVALID_ARGUMENT");
  };
  if (!isPlainObject(spec)) reject("The corruption", spec, 'an object such as { damage: "flip-bit", topic: "orders" }');
  const { damage, topic, partition, offset } = checkOptionNames(spec, "damage", "topic", "partition", "offset");
  if (!DAMAGES.includes(damage)) reject("`damage`", damage, `one of ${DAMAGES.map((each) => `"${each}"`).join(", ")}`);
  if (typeof topic !== "string" || !isTopicName(topic)) reject("`topic`", topic, TOPIC_NAMES);
  for (const [name, value] of Object.entries({ partition, offset })) {
    if (value !== undefined && !(Number.isSafeInteger(value) && value >= 0))
      reject(`\`${name}\``, value, "a whole number of at least 0");
  }
  if (damage === "remove-folder" && offset !== undefined) reject("`offset`", offset, 'omitted for "remove-folder"');
  return spec;
}
