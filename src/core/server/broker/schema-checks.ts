import { ConfigResource, type ConfigsImage, type MetadataImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { CheckedBatch } from "../../protocol/records/validate.ts";
import type { AppendPart } from "../../replication/operations/append-operation.ts";

/** Why a batch is not appended. */
export type Rejection = Pick<CheckedBatch, "error" | "message" | "recordErrors">;

/** Checks a batch against the registry, and calls `done` once, either now or later. */
export type SchemaValidator = (topic: string, batch: Uint8Array, done: (rejection: Rejection | null) => void) => void;

export const VALIDATION_CONFIGS = [
  {
    part: "key",
    ids: "confluent.key.schema.validation",
    payload: "holdfast.key.payload.validation",
    strategy: "confluent.key.subject.name.strategy",
  },
  {
    part: "value",
    ids: "confluent.value.schema.validation",
    payload: "holdfast.value.payload.validation",
    strategy: "confluent.value.subject.name.strategy",
  },
] as const;

const NO_REGISTRY: Rejection = {
  error: ErrorCode.INVALID_RECORD,
  message: "The topic validates schemas, but this broker has holdfast.schema.registry=false.",
  recordErrors: [],
};

/** Has the batches of topics with schema validation checked before they are appended. */
export class SchemaChecks {
  validator: SchemaValidator = (_topic, _batch, done) => done(NO_REGISTRY);
  private configs: ConfigsImage | null = null;
  private readonly isValidatedByTopic = new Map<string, boolean>();

  /** Marks invalid batches as rejected. Returns true if that is done, and otherwise calls `resume` later. */
  check(parts: readonly AppendPart[], image: MetadataImage, resume: () => void): boolean {
    let pending = 1;
    for (const part of parts) {
      if (!this.isValidated(part.topic, image) || part.checked?.error) continue;
      pending++;
      this.validator(part.topic, part.records, (rejection) => {
        if (rejection !== null) part.checked = { ...rejection, bytes: part.records, recordCount: 0, maxTimestamp: -1 };
        if (--pending === 0) resume();
      });
    }
    return --pending === 0;
  }

  private isValidated(topic: string, { configs, topics }: MetadataImage): boolean {
    const { isValidatedByTopic } = this;
    if (configs !== this.configs || isValidatedByTopic.size > topics.byName.size) isValidatedByTopic.clear();
    this.configs = configs;
    let isValidated = isValidatedByTopic.get(topic);
    if (isValidated === undefined) {
      const isOn = (name: string): boolean => /true/i.test(configs.of(ConfigResource.topic, topic).get(name) ?? "");
      isValidated = VALIDATION_CONFIGS.some(({ ids, payload }) => isOn(ids) || isOn(payload));
      isValidatedByTopic.set(topic, isValidated);
    }
    return isValidated;
  }
}
