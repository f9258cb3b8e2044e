import assert from "node:assert/strict";

export interface Acknowledged {
  readonly partition: number;
  readonly offset: number;
  readonly sequence: number;
}

export interface Read {
  readonly partition: number;
  readonly offset: number;
  readonly sequence: number;
}

/**
 * Asserts that a history is complete. Records with sequence numbers 0, 1, 2 … were sent to
 * partition `sequence % partitions`. All must be acknowledged, and each must be read exactly once,
 * at its acknowledged offset and in the order sent.
 */
export function assertExactlyOnceInOrder(
  acknowledged: readonly Acknowledged[],
  read: readonly Read[],
  count: number,
  partitions: number,
): void {
  assert.equal(acknowledged.length, count, "every record was acknowledged");
  const offsets = new Map(acknowledged.map((each) => [each.sequence, each]));
  assert.equal(offsets.size, count, "each record was acknowledged once");
  assertOnceInOrder(read, count, partitions);
  for (const { offset, sequence } of read)
    assert.equal(offset, offsets.get(sequence)?.offset, `record ${sequence} is at the offset that was acknowledged`);
}

/**
 * Gives each acknowledgement without an offset the one at which its record was read. librdkafka reports none for a
 * batch whose request failed, if the success of the next one shows that it was written.
 */
export function withImplicitOffsets(acknowledged: readonly Acknowledged[], read: readonly Read[]): Acknowledged[] {
  const offsets = new Map(read.map(({ sequence, offset }) => [sequence, offset]));
  return acknowledged.map((each) =>
    Number.isNaN(each.offset) ? { ...each, offset: offsets.get(each.sequence) ?? each.offset } : each,
  );
}

/**
 * Asserts the same as `assertExactlyOnceInOrder`, but for clients that do not report acknowledged
 * offsets.
 */
export function assertOnceInOrder(read: readonly Read[], count: number, partitions: number): void {
  const seen = new Set<number>();
  const lastSequence: number[] = new Array(partitions).fill(-1);
  const lastOffset: number[] = new Array(partitions).fill(-1);
  for (const { partition, offset, sequence } of read) {
    assert.ok(!seen.has(sequence), `record ${sequence} was read twice`);
    seen.add(sequence);
    assert.equal(partition, sequence % partitions, `record ${sequence} is in its partition`);
    assert.ok(
      sequence > lastSequence[partition],
      `record ${sequence} came after ${lastSequence[partition]} in partition ${partition}`,
    );
    assert.ok(
      offset > lastOffset[partition],
      `offset ${offset} came after ${lastOffset[partition]} in partition ${partition}`,
    );
    lastSequence[partition] = sequence;
    lastOffset[partition] = offset;
  }
  assert.equal(seen.size, count, `lost: ${missing(seen, count)}`);
}

function missing(seen: ReadonlySet<number>, count: number): string {
  const lost: number[] = [];
  for (let sequence = 0; sequence < count && lost.length < 20; sequence++) if (!seen.has(sequence)) lost.push(sequence);
  return lost.join(", ");
}
