import { PROTECTED } from "../../core/metadata/protection.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { alterConfigs } from "../configs.ts";
import { topicConfigs } from "./topic-configs.ts";

/** Protects a topic from deletion and from a shorter retention, or lifts that protection. */
export async function setProtection(admin: Admin, name: string, isProtected: boolean): Promise<void> {
  const resource = { type: "topic", name } as const;
  try {
    await alterConfigs(admin, resource, [{ name: PROTECTED, value: String(isProtected) }]);
  } catch (error) {
    // This is Apache Kafka's wording. Its code, INVALID_CONFIG, has other causes too.
    if (!(error instanceof Failure && error.message.includes(`Unknown topic config name: ${PROTECTED}`))) throw error;
    throw new Failure(
      "This cluster cannot protect topics: its controller runs Apache Kafka or an earlier release of Holdfast.",
      "An ACL that denies Delete and AlterConfigs on the topic has a similar effect.",
    );
  }
  // Earlier releases reject every change to a topic that has a config which they do not know.
  if (!isProtected) await alterConfigs(admin, resource, [{ name: PROTECTED, value: null }]);
}

/** Returns those of the topics that are protected, and whose configs this user may describe. */
export async function protectedTopics(admin: Admin, names: readonly string[]): Promise<string[]> {
  const values = await topicConfigs(admin, names, PROTECTED);
  return names.filter((name) => values.get(name) === "true");
}
