/** Types of acknowledgement. A `gap` is an acquired offset that has no record for the application. */
export const AcknowledgeType = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;

export interface AcknowledgementBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** One type for all records, or one for each. */
  readonly acknowledgeTypes: readonly number[];
}

/** Returns why a partition's acknowledgements are malformed, or null if they are not. */
export function acknowledgementFlaw(batches: readonly AcknowledgementBatch[], isRenewAck: boolean): string | null {
  const highestType = isRenewAck ? AcknowledgeType.renew : AcknowledgeType.reject;
  let previousOffset = -1;
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of batches) {
    const name = `The acknowledgement of offsets ${firstOffset} to ${lastOffset}`;
    if (firstOffset > lastOffset || firstOffset < previousOffset) return `${name} is not in ascending order.`;
    if (types.length !== 1 && types.length !== lastOffset - firstOffset + 1)
      return `${name} has ${types.length} types, but needs one, or one for each offset.`;
    const unknown = types.find((type) => type < 0 || type > highestType);
    if (unknown !== undefined) return `${name} has type ${unknown}, but this request allows 0 to ${highestType}.`;
    previousOffset = lastOffset;
  }
  return null;
}

/** Returns whether the acknowledgements reject the record at `offset`. */
export function rejects(batches: readonly AcknowledgementBatch[], offset: number): boolean {
  const batch = batches.find(({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset);
  if (batch === undefined) return false;
  const { firstOffset, acknowledgeTypes: types } = batch;
  return types[types.length === 1 ? 0 : offset - firstOffset] === AcknowledgeType.reject;
}

/** Calls `visit` for each run of consecutive records with the same type. */
export function forEachRun(
  { firstOffset, lastOffset, acknowledgeTypes: types }: AcknowledgementBatch,
  visit: (firstOffset: number, lastOffset: number, type: number) => void,
): void {
  let from = 0;
  for (let i = 1; i < types.length; i++) {
    if (types[i] === types[from]) continue;
    visit(firstOffset + from, firstOffset + i - 1, types[from]);
    from = i;
  }
  visit(firstOffset + from, lastOffset, types[from]);
}
