import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";

/** Thrown if a broker responds to a fetch with CORRUPT_MESSAGE. Retrying does not help. */
export class DamagedBatchFailure extends Failure {
  constructor(place: TopicPartition, offset: number) {
    super(
      `${nameOf(place)} cannot be read at offset ${offset}, because the batch there is damaged (CORRUPT_MESSAGE).`,
      "`holdfast recover` shows what each replica has, and can give up the batch.",
    );
    this.name = "DamagedBatchFailure";
  }
}
